/**
 * From failed properties to their causes, the gravest first. Pure.
 *
 * Invariants: each failed property belongs to exactly one cause, and a failure that is not known
 * never stands below one that is. So a run fails exactly when it has a cause that is not known.
 */
import { groupBy } from '../../src/basics/lists';
import { faultWindows } from '../faultWindows';
import { nameOfLabel } from '../promises';
import type { NamedHistory, PropertyResult } from '../runReport';
import { classify, placeOf, ruleOf, type Classified } from './classify';
import { defects } from './defects';
import { harms, rankOf, type Harm } from './harms';
import { hasTargets } from './overview';
import { commandFor, knownLines } from './remedies';
import { upstreamOf, type Store, type Upstream } from './upstream';

/** A `RunReport`, or as much of one as there is. */
export interface Diagnosed {
  readonly properties: readonly PropertyResult[];
  readonly target?: Store;
  readonly histories?: readonly NamedHistory[];
  readonly command?: string;
  readonly startedAt?: string;
}

export interface Cause {
  /** The same for the same kind of defect in another run. */
  readonly key: string;
  readonly harm: Harm;
  /** What is wrong, in plain words. */
  readonly title: string;
  /** The observation that proves it. */
  readonly seen: string;
  /** When that was, and after which fault. */
  readonly when: string | undefined;
  /** What it does to clients. */
  readonly effect: string | undefined;
  readonly upstream: Upstream | undefined;
  /** The command that runs the part again which found it. */
  readonly again: string | undefined;
  /** The lines for `--known` that cover it. */
  readonly knownYaml: readonly string[];
  /** Of a cause that `--known` covers: why, and until when. */
  readonly known: string | undefined;
  /** In a report of several targets: which one has it. */
  readonly target?: string | undefined;
  /** The workloads, scenarios and parts that showed it. */
  readonly places: readonly string[];
  /** The failure whose counterexample shows it best. */
  readonly witness: PropertyResult;
  /** The failures that show it, the witness first. */
  readonly properties: readonly PropertyResult[];
  /** The failures that most likely follow from it. */
  readonly symptoms: readonly PropertyResult[];
}

interface Failure extends Classified {
  readonly property: PropertyResult;
  readonly when: string | undefined;
  readonly upstream: Upstream | undefined;
}

/** When the last operation of the counterexample was sent, and the last fault before that. */
function whenOf({ counterexample }: PropertyResult, { histories }: Diagnosed): string | undefined {
  const history = histories?.find(({ name }) => name === counterexample?.history)?.history;
  const first = counterexample?.contradictions?.[0]?.operations.map(({ id }) => id);
  const ids = new Set(first ?? counterexample?.operationIds);
  const time = history?.operations.findLast(({ id }) => ids.has(id))?.call;
  if (history === undefined || time === undefined) return undefined;
  const at = `at ${(time / 1e9).toFixed(1)} s`;
  const last = faultWindows(history.faults).findLast(({ start }) => start <= time);
  if (last === undefined) return `${at}, without a fault before it`;
  return `${at}, ${time < last.end ? 'during' : 'after'} ${last.fault}`;
}

function failureOf(
  property: PropertyResult,
  failed: readonly PropertyResult[],
  run: Diagnosed,
): Failure {
  const { title, reason, counterexample, origin } = property;
  const when = whenOf(property, run);
  const store = origin?.target ?? run.target;
  const said = [title, reason, ...(counterexample?.lines ?? []), when].join('\n');
  const upstream = store && upstreamOf(ruleOf(property), said, store);
  const failure = { ...classify(property, failed), property, when, upstream };
  if (upstream === undefined || upstream.condition !== undefined) return failure;
  return { ...failure, key: upstream.id, title: upstream.title };
}

/** Only failures of one scope can have the same cause. */
function scopeOf({ property: { target, known } }: Failure): string {
  return `${target} ${known === undefined}`;
}

function explains(cause: Failure, other: Failure): boolean {
  if (!cause.explains?.includes(other.key) || scopeOf(cause) !== scopeOf(other)) return false;
  // What is graver stays in sight, unless the history that it was judged by is wrong.
  if (rankOf(other.harm) < rankOf(cause.harm) && ruleOf(cause.property) !== 'watch-complete') {
    return false;
  }
  // A loss at a restart explains nothing that was seen before the first fault.
  if (cause.key === 'lost')
    return /after|during/.test(other.when ?? '') || /fault/.test(other.seen);
  // A rule about watches is one property for all workloads, with the history of the first.
  return cause.key === 'ineffective' || placeOf(cause.property) === placeOf(other.property);
}

/** For each failure the one that it follows from in the end: by the judge, else by `explains`. */
function rootsOf(all: readonly Failure[]): ReadonlyMap<Failure, Failure> {
  const byId = new Map(all.map((one) => [`${scopeOf(one)} ${one.property.id}`, one]));
  const explaining = all.filter((one) => one.explains && one.property.symptomOf === undefined);
  const rootOf = (failure: Failure, path: readonly Failure[]): Failure => {
    // Stored data may have a circle; all of its members get the same root.
    if (path.includes(failure))
      return all.find((one) => path.includes(one, path.indexOf(failure)))!;
    const parent =
      byId.get(`${scopeOf(failure)} ${failure.property.symptomOf}`) ??
      explaining.find((one) => explains(one, failure));
    return parent === undefined ? failure : rootOf(parent, [...path, failure]);
  };
  return new Map(all.map((one) => [one, rootOf(one, [])]));
}

const kinds = Object.keys(defects);

/** Within a defect, the better witness comes first: the greatest loss, the plainest rule. */
function byGravity(a: Failure, b: Failure): number {
  const kindOf = ({ key }: Failure): number =>
    kinds.includes(key) ? kinds.indexOf(key) : kinds.length;
  const plainness = ({ rules, property }: Failure): number =>
    rules?.indexOf(ruleOf(property)) ?? kinds.length;
  return (
    Number(a.property.known !== undefined) - Number(b.property.known !== undefined) ||
    rankOf(a.harm) - rankOf(b.harm) ||
    kindOf(a) - kindOf(b) ||
    (b.lostChanges ?? 0) - (a.lostChanges ?? 0) ||
    plainness(a) - plainness(b)
  );
}

function causeOf(roots: readonly Failure[], following: readonly Failure[], run: Diagnosed): Cause {
  const { key, harm, title, seen, when, effect, upstream, property: witness } = roots[0]!;
  const properties = roots.map(({ property }) => property);
  const symptoms = following.map(({ property }) => property);
  // `--known` passes from a failure to those that name it as their cause, and no further.
  const leading = [...properties, ...symptoms.filter(({ symptomOf }) => symptomOf === undefined)];
  const uncovered = symptoms.filter(({ symptomOf }) => !leading.some(({ id }) => id === symptomOf));
  const entry = {
    reason: upstream?.id === key ? key : key === 'lost' ? defects.lost.title : title,
    startedAt: run.startedAt,
    target: witness.target && nameOfLabel(witness.target),
  };
  return {
    key,
    harm,
    title,
    seen,
    when,
    effect: effect ?? harms[harm],
    upstream,
    again: commandFor(witness, witness.origin?.command ?? run.command),
    knownYaml: witness.known === undefined ? knownLines([...properties, ...uncovered], entry) : [],
    known: witness.known,
    places: [...new Set(properties.flatMap((one) => placeOf(one) ?? []))],
    witness,
    properties,
    symptoms,
  };
}

/** The causes of all that failed: the gravest first, known ones last. */
export function diagnose(run: Diagnosed): readonly Cause[] {
  const failed = run.properties.filter(({ verdict }) => verdict === 'fail');
  const failures = failed.map((property) => failureOf(property, failed, run)).sort(byGravity);
  const roots = rootsOf(failures);
  const keyOf = (one: Failure): string => `${scopeOf(one)} ${roots.get(one)!.key}`;
  const leading = groupBy(
    failures.filter((one) => roots.get(one) === one),
    keyOf,
  );
  const following = groupBy(
    failures.filter((one) => roots.get(one) !== one),
    keyOf,
  );
  const causes = [...leading].map(([key, group]) => causeOf(group, following.get(key) ?? [], run));
  if (!hasTargets(run.properties)) return causes;
  return causes.map((cause) => ({ ...cause, target: cause.witness.target }));
}
