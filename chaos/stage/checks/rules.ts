/** Turns rule results (`models/rules`) into check results, skipped if a feature is unsupported. */
import type { RuleResult } from '../../../models';
import type { History } from '../../../src/history';
import { skipped, type CheckResult, type Evidence } from '../../../reports';
import { sum } from '../../../src/base/helpers/lists';
import { DELETIONS, FIELD, REPLAY, whyLeftOut, type Flaw } from '../../cluster/targets/flaws';
import { unimplementedError } from './exercised';
import { ruleCheckResult } from './ruleCheckResult';

export interface RuleContext {
  readonly history: History;
  readonly name: string;
  /** The store's error, if it does not support watches. */
  readonly refusal?: string | undefined;
  /** What the run has left out. Default nothing. */
  readonly flaws?: readonly Flaw[] | undefined;
}

/** The traits of the watch that reads all changes of the store. */
const changeLogTraits = ['watch', 'watch with end', REPLAY, DELETIONS];

export function ruleCheckResults(
  results: readonly RuleResult[],
  context: RuleContext,
): readonly CheckResult[] {
  const watchCounts = watchEvidence(context.history);
  return results.map((result) => {
    const { looked, counts, isAboutWatches } = result;
    const ruleCounts = counts === undefined ? { operations: looked } : { counts };
    const evidence = isAboutWatches ? watchCounts : ruleCounts;
    const checkResult = ruleCheckResult(result, { ...context, evidence });
    const skipText = skipReason(result, context);
    if (skipText === undefined) return checkResult;
    return {
      ...skipped(checkResult, skipText),
      evidence,
      ...(checkResult.promise && { promise: checkResult.promise }),
    };
  });
}

function watchEvidence({ watches = [] }: History): Evidence {
  const responses = watches.flatMap((watch) => watch.responses);
  const events = sum(responses.map((response) => response.events.length));
  return { counts: { watches: watches.length, 'watched events': events } };
}

function skipReason(result: RuleResult, context: RuleContext): string | undefined {
  const { history, refusal, flaws = [] } = context;
  const { rule, verdict, looked, reason, needs, needsLuck, isAboutWatches } = result;
  const leftOut = whyLeftOut(flaws, [FIELD + rule, ...(looked === 0 ? changeLogTraits : [])]);
  if (leftOut !== undefined || verdict === 'fail') return leftOut;
  // If a rule checked nothing, blame timing only if the store's change log was available to it.
  const hasNeededChanges = !isAboutWatches || history.watch !== undefined;
  if (looked === 0 && needsLuck && hasNeededChanges) return reason;
  if (needs === undefined || (looked > 0 && !isAboutWatches)) return undefined;
  const skipText = needs === 'watches' ? refusal : unimplementedError(history.operations, needs);
  return skipText === undefined ? undefined : `the store does not support ${needs}: ${skipText}`;
}
