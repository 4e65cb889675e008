/** Joins the sightings that have one cause, so that each bug is one finding. */
import { leakIssues, signaturesOf } from '../../../reports/defects/leakIssues';
import { partition, sum } from '../../../src/base/helpers/lists';
import type { Amounts } from './meters';
import { identifying, isAtProxy, type Allocation, type Sighting } from './sightings';

export interface Leak {
  /** The first of them has had a whole proof. */
  readonly sightings: readonly Sighting[];
  /** The signatures that its requests gave a leak before leaks were named by their allocations. */
  readonly requestSignatures: readonly string[];
  /** Whether it has shown in further round trips. */
  readonly isWidespread: boolean;
}

/** What a listed defect explains of a sighting, and what it does not. */
interface Parts {
  readonly known?: Sighting;
  readonly rest?: Sighting;
}

export function signatureOf(name: string, sighting: Sighting): string {
  return `leak:${name}${isAtProxy(sighting) ? '@proxy' : ''}`;
}

export function leaksOf(
  all: readonly Sighting[],
  widespread: ReadonlySet<Sighting> = new Set(),
): readonly Leak[] {
  return joined(all).flatMap((sightings) => {
    const isWidespread = sightings.some((one) => widespread.has(one));
    const requestSignatures = requestSignaturesOf(sightings);
    return apartFromListed({ sightings, requestSignatures, isWidespread });
  });
}

function requestSignaturesOf(sightings: readonly Sighting[]): readonly string[] {
  return [...new Set(sightings.map((one) => signatureOf(one.trip.id, one)))];
}

/** Without a profile, only its call can identify a leak. */
function identifiersOf(sighting: Sighting): readonly string[] {
  const names = identifying(sighting.allocations).map(({ name }) => name);
  return (names.length > 0 ? names : [sighting.trip.id]).map((name) => signatureOf(name, sighting));
}

/** A goroutine or a connection that is stuck keeps objects from the sites of milder leaks too. */
function keepsNoMoreKinds({ amounts }: Sighting, other: Sighting): boolean {
  return ['goroutines', 'files'].every((kind) => !(kind in amounts) || kind in other.amounts);
}

function joined(all: readonly Sighting[]): readonly (readonly Sighting[])[] {
  let groups: (readonly Sighting[])[] = [];
  for (const sighting of all) {
    const own = identifiersOf(sighting);
    const possible = groups
      .filter((group) => group.flatMap(identifiersOf).some((one) => own.includes(one)))
      .filter(([first]) => keepsNoMoreKinds(sighting, first!));
    // A short sighting may have missed the goroutines of its leak, but it must not join two leaks.
    const equal = possible.filter(([first]) => keepsNoMoreKinds(first!, sighting));
    const alike = equal.length > 0 ? equal : possible.slice(0, 1);
    groups = [...groups.filter((group) => !alike.includes(group)), [...alike.flat(), sighting]];
  }
  const placeOf = (sighting: Sighting): number => all.indexOf(sighting);
  return groups
    .map((group) => group.toSorted((a, b) => placeOf(a) - placeOf(b)))
    .sort((a, b) => placeOf(a[0]!) - placeOf(b[0]!));
}

/**
 * One bug keeps objects from several sites, so no profile can tell two bugs of one request apart.
 * The list of etcd's defects can, since it says where each of them allocates.
 */
function apartFromListed(leak: Leak): readonly Leak[] {
  const { sightings, requestSignatures } = leak;
  const names = sightings.flatMap(({ allocations }) => identifying(allocations)).map(nameOf);
  const issue = leakIssues.find(
    (one) =>
      signaturesOf(one).some((signature) => requestSignatures.includes(signature)) &&
      names.some((name) => one.allocations?.test(name)),
  );
  if (issue === undefined) return [leak];
  const parts = sightings.map((one): Parts => {
    const part = split(one, issue.allocations!);
    const hasListedRequest = signaturesOf(issue).includes(signatureOf(one.trip.id, one));
    // The leak of another request may share a site with the listed one, and must stay whole.
    return hasListedRequest || part.rest === undefined ? part : { rest: one };
  });
  const listed = parts.flatMap(({ known }) => known ?? []);
  const taken = requestSignaturesOf(listed);
  const others = joined(parts.flatMap(({ rest }) => rest ?? [])).map((own) => {
    const free = requestSignaturesOf(own).filter((signature) => !taken.includes(signature));
    return { sightings: own, requestSignatures: free, isWidespread: leak.isWidespread };
  });
  const known = { sightings: listed, requestSignatures: taken, isWidespread: false };
  return listed.length === 0 ? others : [known, ...others];
}

function split(whole: Sighting, pattern: RegExp): Parts {
  const { files = 0, anonymous = 0, ...inHeap } = whole.amounts;
  if (!whole.allocations.some(({ name }) => pattern.test(name))) return { rest: whole };
  const [others, own] = partition(whole.allocations, (one) => one.isOwn && !pattern.test(one.name));
  if (others.length === 0 && !files && !anonymous) return { known: whole };
  const totalOf = (quantity: keyof Amounts): number =>
    sum(others.filter((one) => one.quantity === quantity).map(({ amount }) => amount));
  const [bytes, goroutines] = [totalOf('bytes'), totalOf('goroutines')];
  const left = {
    bytes: (inHeap.bytes ?? 0) - bytes,
    goroutines: Math.round((inHeap.goroutines ?? 0) - goroutines),
  };
  return {
    known: { ...whole, allocations: own, amounts: positive(left) },
    rest: {
      ...whole,
      allocations: others,
      amounts: positive({ bytes, goroutines, files, anonymous }),
    },
  };
}

function positive(amounts: Amounts): Amounts {
  return Object.fromEntries(Object.entries(amounts).filter(([, amount]) => amount > 0));
}

function nameOf({ name }: Allocation): string {
  return name;
}
