/** The linearizability checks, and the classification of their counterexamples into findings. */

import { sameValue, type History, type Operation } from '../../src/history';
import { defineCheck, type Check, type FindingKind } from '../check';
import type { CheckOptions, Verdict } from '../checker/linearizability';
import type { Counterexample } from '../explain/counterexample';
import { findingKinds } from '../findingKinds';
import type { RegisteredModel } from '../registry';
import type { Segments, Suspect } from '../rules/causes/defect';
import { precedes, responseEvidence, type Violation } from '../rules/rule';

export const linearizable = defineCheck({
  id: 'linearizable',
  title: 'Operations take effect one at a time, in real-time order',
  ...findingKinds.impossible,
  ...responseEvidence,
});

export const linearizableRevisions = defineCheck({
  id: 'linearizable-revisions',
  title: 'Each response carries a revision that matches its contents',
  ...findingKinds.wrongRevisions,
  ...responseEvidence,
});

const WRITE_NAMES = /^(?:write|put|cas|append|delete)$/;

/** Whether a read returned a value that a later, completed write had replaced. */
function isStale({ culprit: read, operations }: Counterexample, history: History): boolean {
  if (!/^(?:read|get)$/.test(read.f)) return false;
  const valueOf = ({ f, input }: Operation): unknown =>
    f === 'cas' ? (Object(input) as unknown[])[1] : input;
  const writesToKey = history.operations.filter(({ f, key, outcome }) => {
    return key === read.key && outcome !== 'fail' && !/^(?:read|get)$/.test(f);
  });
  if (writesToKey.some(({ f }) => !/^(?:write|put|cas)$/.test(f))) return false;
  const sources = writesToKey.filter((operation) => sameValue(valueOf(operation), read.output));
  if (sources.length === 0 && read.output !== null) return false;
  return operations.some((write) => {
    const isCompleted = writesToKey.includes(write) && precedes(write, read);
    return isCompleted && sources.every((op) => precedes(op, write) || precedes(read, op));
  });
}

function kindOf(
  example: Counterexample,
  verdict: Verdict,
  history: History,
): FindingKind | undefined {
  const { culprit, context } = example;
  if (verdict.explanation?.anomaly) return verdict.explanation.anomaly;
  if (verdict.explanation?.isDoubled) return findingKinds.doubled;
  if (context.some(({ outcome }) => outcome === 'fail')) return findingKinds.phantom;
  if (isStale(example, history)) return findingKinds.stale;
  if (culprit.f === 'txn') return findingKinds.torn;
  return WRITE_NAMES.test(culprit.f) ? findingKinds.unordered : undefined;
}

export interface FailedModel {
  readonly check: Check;
  readonly model: RegisteredModel;
  readonly verdict: Verdict;
  readonly counterexamples: readonly Counterexample[];
}

/** Builds the violation for a failed model check. Only wrong values are classified further. */
export function violationOfModel(failed: FailedModel, history: History): Violation {
  const { check, verdict, counterexamples } = failed;
  const [example] = counterexamples;
  if (example === undefined) return violationFromExplanation(verdict);
  const isValueViolation = check === linearizable || verdict.explanation?.isDoubled === true;
  const { message, culprit, operations, context } = example;
  const kind = isValueViolation ? kindOf(example, verdict, history) : undefined;
  return { message, culprit, operations: [...operations, ...context], kind };
}

function violationFromExplanation({ explanation }: Verdict): Violation {
  const { message = 'no order of the operations explains all responses' } = explanation ?? {};
  return { message, operations: explanation?.involved ?? [], culprit: explanation?.operation };
}

/** Wraps a failed model check so that root cause analysis can rerun it within `limitsNow()`. */
export function suspectOf(
  failed: FailedModel,
  history: History,
  limitsNow: () => CheckOptions,
): Suspect {
  const { check, model } = failed;
  const original = violationOfModel(failed, history);
  const verdicts = new WeakMap<History, Verdict>();
  const verdictOn = (part: History): Verdict => {
    if (isOriginal(part)) return failed.verdict;
    if (!verdicts.has(part)) verdicts.set(part, model.check(part, limitsNow()));
    return verdicts.get(part)!;
  };
  const isUntouched = ({ operations }: History): boolean =>
    original.operations.every((operation) => operations.includes(operation));
  const isOriginal = ({ operations, watch }: History): boolean =>
    operations === history.operations && watch === history.watch;
  const failingPart = (segments: Segments): History | undefined =>
    checkableSegments(segments).find((part) => verdictOn(part).verdict === 'fail');
  return {
    check,
    violation: violationFromExplanation(failed.verdict),
    recheck: (segments) => {
      const failedPart = failingPart(segments);
      if (failedPart !== undefined) return violationFromExplanation(verdictOn(failedPart));
      // If the recheck times out, keep the old counterexample, provided its operations are intact.
      const persists = (part: History) =>
        verdictOn(part).verdict === 'unknown' && isUntouched(part);
      return checkableSegments(segments).some(persists) ? original : undefined;
    },
    minimize: (segments) => {
      const part = failingPart(segments);
      if (part === undefined || isOriginal(part)) return original;
      const verdict = verdictOn(part);
      const counterexamples = model.counterexamples(part, verdict, limitsNow());
      return violationOfModel({ ...failed, verdict, counterexamples }, part);
    },
  };
}

/** Returns the history segments that can be checked: the first, and any with watch events. */
function checkableSegments(segments: Segments): readonly History[] {
  return segments.filter(({ watch }, i) => i === 0 || watch !== undefined);
}
