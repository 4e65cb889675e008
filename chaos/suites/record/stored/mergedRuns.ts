/** Joins two runs of a part into what a stored record keeps of it. */
import { isSame } from '../differences';
import {
  keyOf,
  VARIES,
  type Fact,
  type Recording,
  type StoredFact,
  type StoredPart,
} from '../facts';
import { abridged } from '../../sampleCalls/observe';

/** Two measurements of one build's allocations differ by less than this factor. */
const NOISE_FACTOR = 1.3;

function isNear(one: string | number | undefined, other: string | number | undefined): boolean {
  return Math.abs(Math.log(Number(one) / Number(other))) < Math.log(NOISE_FACTOR);
}

function mergedFact(same: readonly Fact[], earlier: StoredFact | undefined): StoredFact {
  const [first] = same as [Fact];
  const isMeasured = first.kind === 'allocation';
  const valueOf = (field: string): string => {
    const value = first.seen[field];
    if (!same.every(({ seen }) => (isMeasured ? isNear : isSame)(seen[field], value)))
      return VARIES;
    // A new measurement of the same amount would only clutter the diff of the file.
    return isMeasured && isNear(earlier?.seen[field], value)
      ? earlier!.seen[field]!
      : abridged(value!);
  };
  const fields = new Set(same.flatMap(({ seen }) => Object.keys(seen)));
  return {
    ...first,
    seen: Object.fromEntries([...fields].map((field) => [field, valueOf(field)])),
  };
}

/** Marks the values in which the runs differ. `earlier` is the part that the result replaces. */
export function mergedRuns(runs: readonly Recording[], earlier?: StoredPart): StoredPart {
  const facts = [
    ...Map.groupBy(
      runs.flatMap((run) => [...run.facts.values()]),
      keyOf,
    ),
  ]
    .filter(([, same]) => same.every(({ seen }) => seen['outcome'] !== 'crash'))
    .map(([key, same]) => [key, mergedFact(same, earlier?.facts.get(key))] as const);
  const sizes = Object.entries(runs[0]!.sizes).map(([location, size]) => {
    const old = earlier?.sizes?.[location];
    const isAsBefore = old && Object.keys(size).every((one) => isNear(old[one], size[one]));
    return [location, isAsBefore ? old : size] as const;
  });
  return {
    ...(sizes.length > 0 && { sizes: Object.fromEntries(sizes) }),
    facts: new Map(facts.sort(([a], [b]) => (a < b ? -1 : 1))),
    signatures: [...new Set(runs.flatMap(({ signatures }) => signatures))].sort(),
    failure: runs.find(({ failure }) => failure)?.failure,
  };
}
