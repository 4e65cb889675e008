/** An accepted amount is a bound: a finding that has grown far beyond it is a new one. */
import type { Finding, Size } from '../../../models/check';
import { issueWithId } from '../../defects/upstream';

/** The part of an entry in known.yaml that limits what it accepts. */
export interface Bounds {
  readonly size?: Size | undefined;
  readonly allocations?: readonly string[] | undefined;
  readonly release?: unknown;
}

/** Two measurements of one defect differ by less than this factor. */
const FACTOR_MAX = 2;

/** Returns the quantity in which a size has more than doubled, if there is one. */
export function doubledIn(size: Size = {}, earlier: Size | undefined): string | undefined {
  if (earlier === undefined) return undefined;
  // A few large objects may be too few to count in one run, and their bytes are bounded anyway.
  const boundOf = (quantity: string): number =>
    FACTOR_MAX * (earlier[quantity] ?? (quantity === 'objects' ? Infinity : 0));
  return Object.keys(size).find((quantity) => size[quantity]! > boundOf(quantity));
}

function isProxyCode(allocation: string): boolean {
  return allocation.startsWith('grpcproxy.');
}

/**
 * The line of a release takes its bounds from our list of defects. So does a member's leak if its
 * entry has the proxy's size, as earlier versions wrote it for a defect that leaks in both.
 */
function boundOf(
  { size, allocations = [], release }: Bounds,
  name: string,
  { signature = '', leak }: Partial<Finding>,
): Size | undefined {
  const { size: ofMember, proxySize = ofMember } = issueWithId(name) ?? {};
  const isInProxy = signature.endsWith('@proxy');
  if (release !== undefined) return isInProxy ? proxySize : (ofMember ?? proxySize);
  const own = leak?.allocations ?? [];
  const isLocatedInMember = !isInProxy && own.length > 0 && !own.some(isProxyCode);
  return isLocatedInMember && allocations.some(isProxyCode) ? (ofMember ?? size) : size;
}

/** Returns a function that allocates much of a leak, but that the entry does not list. */
export function unlistedAllocation(
  { allocations }: Bounds,
  { leak }: Partial<Finding> = {},
): string | undefined {
  return leak?.mainAllocations.find((one) => allocations?.includes(one) === false);
}

/** Says how a finding exceeds the entry that has this `name` of it, if it does. */
export function excessOver(
  entry: Bounds,
  name: string,
  finding: Partial<Finding> = {},
): string | undefined {
  const unlisted = unlistedAllocation(entry, finding);
  if (unlisted !== undefined) return `it now allocates in ${unlisted} too`;
  const { size } = finding;
  const bound = boundOf(entry, name, finding);
  const quantity = doubledIn(size, bound);
  return (
    quantity && `its ${quantity} have grown from ${bound![quantity] ?? 0} to ${size![quantity]}`
  );
}

/** Returns the smallest size that covers all of these. */
export function largestOf(sizes: readonly (Size | undefined)[]): Size | undefined {
  const ascending = sizes.flatMap((size) => Object.entries(size ?? {})).sort((a, b) => a[1] - b[1]);
  return ascending.length === 0 ? undefined : Object.fromEntries(ascending);
}

/**
 * Returns the bounds that together accept all of these. Leaks in different functions keep separate
 * bounds, because the size of the larger one would let the smaller one grow unnoticed.
 */
export function joinedBounds(all: readonly Bounds[]): readonly Omit<Bounds, 'release'>[] {
  const leaks = all.filter(({ allocations = [] }) => allocations.length > 0);
  const others = all.filter((one) => !leaks.includes(one));
  const byFunction = Map.groupBy(leaks, ({ allocations }) => allocations![0]);
  const groups = leaks.length > 0 ? [...byFunction.values()] : [[]];
  return groups.map((own) => ({
    size: largestOf([...own, ...others].map(({ size }) => size)),
    allocations: [...new Set(own.flatMap(({ allocations }) => allocations!))],
  }));
}
