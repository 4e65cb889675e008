/**
 * Links the failures that the parts of a run have found for one cause. Reports show them as one
 * finding, under its worst effect.
 *
 * Invariant: a link is only probable, so it accepts nothing. An accepted row covers a failure only
 * on the evidence that `covers` asks for.
 */
import { findingKinds, type Finding } from '../../models';
import { rankOf, type Category } from '../../models/check';
import type { PropertyResult } from '../../reports';
import { checkIdOf, placeOf } from '../../reports/result/checkNames';
import { mayBeTorn, ownNames } from '../../reports/verdict/known/knownFailures';
import { kinds } from '../plans/format/kinds';
import { parsePlan } from '../plans/format/planFile';
import { brokenBy } from '../suites/table/flaws';
import { API, signatureOfRow, type Outcomes } from '../suites/table/results';
import type { Entry } from '../suites/table/validation';
import { conditionsOf, conditionsOfStep, isCommonplace } from '../plans/triage/conditions';

type Failure = PropertyResult & { readonly finding: Finding };

const isUnshrunk = ({ plan }: Finding): boolean =>
  plan !== undefined && parsePlan(plan).plan.isUnfinished === true;

/** What clients see of a store that loses data. */
const effectsOfLosses: readonly Category[] = ['data', 'reads', 'locks', 'events', 'api'];

/** Nearly every plan has the plain calls, so needing one of them says nothing about a cause. */
const isOption = (trait: string): boolean =>
  /^(?:nested|rangeStream|(?:range|put|delete|compare|watch) .+)$/.test(trait) &&
  !/^(?:range of many|put with lease|compare mod|watch with (?:end|revision))$/.test(trait);

const isWorseThanRead = (category: Category): boolean => rankOf(category) < rankOf('reads');
const graveKinds: readonly string[] = [...Object.values(findingKinds), ...Object.values(kinds)]
  .filter(({ category }) => isWorseThanRead(category))
  .map(({ kind }) => kind);

/**
 * These checks cannot get their evidence from a history with such a failure. Without the link, its
 * store would stay inconclusive after its defect is accepted.
 */
const blockingKinds: Readonly<Record<string, readonly string[]>> = {
  serializable: ['counting', 'lost', 'rolledBack', 'revisionsBack'],
  'requests-calls': ['missing'],
};

function withBlocker<One extends PropertyResult>(result: One, failures: readonly Failure[]): One {
  const own = result.verdict === 'unknown' ? blockingKinds[checkIdOf(result)] : undefined;
  const blocker = failures.find(
    (one) => own?.includes(one.finding.kind) && placeOf(one) === placeOf(result),
  );
  return blocker ? { symptomOf: blocker.id, ...result } : result;
}

/**
 * Whether the measured trigger of a failure shows it to be a row's defect: it needs the row's
 * option, or it has the row's wrong field without needing anything.
 */
function covers(entry: Entry, finding: Finding): boolean {
  const [{ source, category }] = entry;
  const { marks: [symptom = ''] = [], plan, differsFrom, trigger } = finding;
  if (plan === undefined || rankOf(finding.category) < rankOf(category)) return false;
  // The triage has told such a failure apart from the stored form of the row's defect.
  if (differsFrom !== undefined && trigger === 'fault') return false;
  const needs = parsePlan(plan).shows?.trigger;
  if (brokenBy(entry).some((one) => isOption(one) && needs?.includes(one))) return true;
  const [, rpc, field] = /^(?:KeyValue|(\w+)Response)\.(\w+)$/.exec(source) ?? [];
  // The triage needs no experiment for a field that the model does not predict.
  if (symptom === `field:${rpc}.${field}`) return true;
  return symptom.startsWith(`wrong-${field}`) && needs?.every(isCommonplace) === true;
}

/** Whether a failure has what a wrong row has: its option, its kind, or its last request. */
function resembles(entry: Entry, { kind, marks = [] }: Finding): boolean {
  const [, { mismatch, plan }] = entry;
  if (mismatch?.kind?.kind === kind) return true;
  if (brokenBy(entry).some((trait) => isOption(trait) && marks.includes(trait))) return true;
  const last = plan?.at(-1);
  if (last === undefined || !marks[0]?.endsWith(`:${last.f}`)) return false;
  const isOfRejection = !mismatch && kind === kinds.accepted.kind;
  const isOfField = marks[0].replace('wrong-', '').startsWith(`${mismatch?.field}:`);
  return (isOfRejection || isOfField) && conditionsOfStep(last).every((one) => marks.includes(one));
}

/** Returns the signature of the wrong row that explains a failure. None explains a loss. */
function rowFor(failure: Failure, wrong: readonly Entry[]): string | undefined {
  const { marks = [], category } = failure.finding;
  // A situation gives its own category to any failure, so only the marks tell the real harm.
  const isGrave =
    placeOf(failure) === 'situations'
      ? marks.some((mark) => graveKinds.includes(mark))
      : isWorseThanRead(category);
  const [row] = (!isGrave && wrong.find((entry) => resembles(entry, failure.finding))) || [];
  return row && signatureOfRow(row);
}

/** Whether a failure depends on a condition, as far as its plan or its faults tell. */
function needsCondition(
  { plan: text, category, fault, trigger }: Finding,
  condition: string,
): boolean {
  const { plan, shows } = text === undefined ? {} : parsePlan(text);
  if (shows?.trigger !== undefined) return shows.trigger.includes(condition);
  if (!effectsOfLosses.includes(category)) return false;
  if (plan !== undefined) return conditionsOf(plan).includes(condition);
  return condition === 'restart' && (fault !== undefined || trigger === 'fault');
}

/** Returns the signature of the basic failure that explains another one. */
function basicFor(failure: Failure, all: readonly Failure[]): string | undefined {
  const basics = all.filter(({ finding }) => finding.breaks);
  const breaking = (condition: string) =>
    basics.find(({ finding }) => finding.breaks === condition);
  // A store that loses data at every kill is best described by a loss at a clean restart.
  const ofKill = breaking('restart') && (breaking('stop') ?? breaking('restart'));
  // Most kills of a member also change the leader, sooner or later.
  const ofRestart = ofKill ?? (basics.includes(failure) ? undefined : breaking('failover'));
  const causes = basics.filter(({ finding }) => needsCondition(failure.finding, finding.breaks!));
  // A final comparison of the members names no fault, but the other checks of its history do.
  const sameHistory = all.filter(
    (one) =>
      failure.finding.kind === 'diverged' && one.finding.fault && placeOf(one) === placeOf(failure),
  );
  const isOfRestart =
    ofRestart &&
    [failure, ...sameHistory].some(({ finding }) => needsCondition(finding, 'restart'));
  const cause = isOfRestart ? ofRestart : basics.includes(failure) ? failure : causes[0];
  return cause === failure ? undefined : cause?.finding.signature;
}

function tornFor(failure: Failure, all: readonly Failure[]): string | undefined {
  if (!mayBeTorn(failure.finding, [placeOf(failure)])) return undefined;
  return all.find(({ finding }) => finding.kind === 'torn')?.finding.signature;
}

/** Without shrinking, nothing shows that a failure needs more than another one with its marks. */
function twinOf(failure: Failure, all: readonly Failure[]): string | undefined {
  const needsNoFault = ({ finding }: Failure): boolean => finding.trigger === 'client';
  const isShrunk = (one: Failure): boolean =>
    placeOf(one) !== 'situations' && !isUnshrunk(one.finding);
  const { marks } = failure.finding;
  const alike = all.filter(
    (one) => marks && needsNoFault(one) && String(one.finding.marks) === String(marks),
  );
  const twin = alike.find(isShrunk) ?? alike[0];
  // Two searches do not know each other's defects, but the triage has told those of one apart.
  const isApart =
    isShrunk(failure) && (!needsNoFault(failure) || placeOf(failure) === placeOf(twin ?? failure));
  return twin === failure || isApart ? undefined : twin?.finding.signature;
}

export function withExplanations<One extends PropertyResult>(
  results: readonly One[],
  outcomes: Outcomes,
): readonly One[] {
  const failures = results.filter(
    (one): one is One & Failure =>
      one.finding !== undefined && !one.finding.crash && placeOf(one) !== API,
  );
  const wrong = [...outcomes].filter(([, { result, isLate }]) => result === 'wrong' || isLate);
  const rows = new Map<PropertyResult, string | undefined>(
    failures.map((one) => [
      one,
      basicFor(one, failures) ??
        (one.finding.breaks ? undefined : (rowFor(one, wrong) ?? tornFor(one, failures))),
    ]),
  );
  // A history has shown that such a failure follows from the row, if only in another of its checks.
  for (const { symptomOf, finding } of failures) {
    const row = rows.get(failures.find(({ id }) => id === symptomOf)!);
    const alike = failures.filter((one) => one.finding.signature === finding.signature);
    if (row && !isWorseThanRead(finding.category))
      for (const one of alike) rows.set(one, rows.get(one) ?? row);
  }
  const unexplained = failures.filter((one) => !rows.get(one) && !one.finding.breaks);
  const searched = [...outcomes].flatMap(([row, { plan }]) => (plan ? signatureOfRow(row) : []));
  return results.map((result) => {
    const { finding } = result;
    if (finding === undefined) return withBlocker(result, failures);
    const explainedBy =
      rows.get(result) ??
      (unexplained.includes(result as One & Failure)
        ? twinOf(result as One & Failure, unexplained)
        : undefined);
    // Earlier releases reported such a row only through `requests`, and accepted it by that name.
    const former = failures.filter(
      (one) =>
        searched.includes(finding.signature) &&
        rows.get(one) === finding.signature &&
        placeOf(one) === 'requests',
    );
    const covering = wrong.flatMap((entry) =>
      rows.has(result) && covers(entry, finding) ? signatureOfRow(entry[0]) : [],
    );
    const aliases = [
      ...(finding.aliases ?? []),
      ...covering,
      ...former.flatMap((one) => ownNames(one.finding)),
    ];
    return {
      ...result,
      finding: {
        ...finding,
        ...(explainedBy && { explainedBy }),
        ...(aliases.length > 0 && { aliases }),
      },
    };
  });
}
