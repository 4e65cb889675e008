/**
 * FROZEN. Gives the failures of runs that older versions stored the fields that the diagnosis
 * reads: a finding, the failure that explains it, and the upstream issues that it looks like.
 */
import { rankOf, type Finding } from '../../../models/check';
import { faultBefore } from '../../result/faultWindows';
import { placeOf, checkIdOf } from '../../result/checkNames';
import type { NamedHistory, PropertyResult } from '../../result/runReport';
import { classify, crashed, type Classified } from './classify';
import { defects } from './defects';
import { issuesLike } from './issuePatterns';

export interface Upgraded {
  readonly finding: Finding;
  /** The failure that this one follows from, where the stored result names none. */
  readonly explainedBy: PropertyResult | undefined;
  /** Ids of upstream issues. */
  readonly issues: readonly string[];
}

interface StoredRun {
  readonly target?: { readonly name: string };
  readonly histories?: readonly NamedHistory[];
}

interface Failure extends Classified {
  readonly property: PropertyResult;
  readonly moment: Pick<Finding, 'step' | 'fault'>;
}

/** When the last operation of the counterexample was sent, and the last fault before that. */
function momentOf({ counterexample }: PropertyResult, { histories }: StoredRun): Failure['moment'] {
  const history = histories?.find(({ name }) => name === counterexample?.history)?.history;
  const first = counterexample?.contradictions?.[0]?.operations.map(({ id }) => id);
  const ids = new Set(first ?? counterexample?.operationIds);
  const last = history?.operations.findLast(({ id }) => ids.has(id));
  if (history === undefined || last === undefined) return {};
  const fault = faultBefore(history.faults, last.call);
  const step = { text: last.f, operationId: last.id, seconds: last.call / 1e9 };
  return { step, ...(fault && { fault }) };
}

function scopeOf({ property: { target, known } }: Failure): string {
  return `${target} ${known === undefined}`;
}

function explains(cause: Failure, other: Failure): boolean {
  if (!cause.explains?.includes(other.key) || scopeOf(cause) !== scopeOf(other)) return false;
  // A more severe failure stays visible, unless the history that it was checked against is wrong.
  if (rankOf(other.harm) < rankOf(cause.harm) && checkIdOf(cause.property) !== 'watch-complete') {
    return false;
  }
  // A loss at a restart explains nothing that happened before the first fault.
  if (cause.key === 'lost') return other.moment.fault !== undefined || /\bfault\b/.test(other.seen);
  // A rule about watches is one result for all workloads, with the history of the first.
  return cause.key === 'ineffective' || placeOf(cause.property) === placeOf(other.property);
}

const kinds = Object.keys(defects);

function bySeverity(a: Failure, b: Failure): number {
  const placeIn = (names: readonly string[] = [], name: string): number =>
    names.includes(name) ? names.indexOf(name) : kinds.length;
  return (
    rankOf(a.harm) - rankOf(b.harm) ||
    placeIn(kinds, a.key) - placeIn(kinds, b.key) ||
    (b.lostChanges ?? 0) - (a.lostChanges ?? 0) ||
    placeIn(a.rules, checkIdOf(a.property)) - placeIn(b.rules, checkIdOf(b.property))
  );
}

function findingOf(failure: Failure): Finding {
  const { key, title, harm, seen, lostChanges, property, moment } = failure;
  const { effect } = failure;
  const kind = key.replace(/^property /, '');
  const isCrash = checkIdOf(property) === 'alive' || crashed.test(seen);
  return {
    kind,
    signature: kind,
    title,
    category: harm,
    observed: seen,
    ...(effect !== undefined && { effect }),
    ...(lostChanges !== undefined && { counts: { lost: lostChanges } }),
    ...(isCrash && { crash: { process: 'a member', exit: 'unknown' } }),
    ...moment,
  };
}

/** The result has the most severe failure first. `stored` are the failures without a finding. */
export function upgrade(
  stored: readonly PropertyResult[],
  run: StoredRun,
): ReadonlyMap<PropertyResult, Upgraded> {
  const failures = stored
    .map((property) => {
      return { ...classify(property, stored), property, moment: momentOf(property, run) };
    })
    .sort(bySeverity);
  const explaining = failures.filter((one) => one.explains && !one.property.symptomOf);
  return new Map(
    failures.map((failure) => {
      const { property, moment } = failure;
      const { title, reason, counterexample, origin } = property;
      const text = [title, reason, ...(counterexample?.lines ?? []), moment.fault?.name].join('\n');
      const upgraded = {
        finding: findingOf(failure),
        explainedBy: explaining.find((one) => explains(one, failure))?.property,
        issues: issuesLike(checkIdOf(property), text, (origin?.target ?? run.target)?.name ?? ''),
      };
      return [property, upgraded];
    }),
  );
}

/** The short reason of an inconclusive or skipped result that was stored without one. */
export function legacySummary(property: PropertyResult): string {
  const { id, title, reason = 'no reason was given' } = property;
  if (id.endsWith('situations/left-out') && !reason.includes('interrupted')) {
    return `no time for ${title}`;
  }
  return reason.replace(/^skipped, because (?:the target .*? cannot do this: )?/, '');
}
