/**
 * A pass needs evidence. Every result goes through `requireEvidence` before it is reported, and a
 * pass with less evidence than its check requires becomes inconclusive, with the reason.
 */
import type { RequiredEvidence } from '../../models/check';
import type { History } from '../../src/history';
import { asInconclusive, type CheckResult } from './checkResults';
import { formatSeconds, groupDigits, type Evidence } from './runReport';
import { hasResponse, unresponsiveTimeIn } from './unresponsiveTime';

type ClientHistory = Pick<History, 'operations' | 'faults'>;

/** Turns passes with too little evidence into inconclusive results. */
export function requireEvidence(
  results: readonly CheckResult[],
  history?: ClientHistory,
  { isScripted = false } = {},
): readonly CheckResult[] {
  const silenceReason = history === undefined ? undefined : tooFewResponses(history, isScripted);
  return results.map((result) => {
    if (result.verdict !== 'ok') return result;
    const { evidence, required } = result;
    const reason = shortfall(evidence, required) ?? (required.needsResponses && silenceReason);
    return reason === undefined ? result : asInconclusive(result, reason);
  });
}

function shortfall(evidence: Evidence, { evidence: min }: RequiredEvidence): string | undefined {
  const { counts = {}, ...others } = evidence;
  const observed: Readonly<Record<string, number | undefined>> = { ...counts, ...others };
  const names = Object.keys(min === 'every' ? counts : min);
  if (names.length === 0) return 'not enough evidence: nothing was counted';
  const missingName = names.find(
    (name) => !((observed[name] ?? 0) >= (min === 'every' ? 1 : min[name]!)),
  );
  if (missingName === undefined) return undefined;
  const count = observed[missingName] ?? 0;
  return `not enough evidence: ${count === 0 ? 'no' : `only ${groupDigits(count)}`} ${missingName}`;
}

/** If a smaller share of the requests than this got a response, the store was barely tested. */
export const RESPONSE_SHARE_MIN = 0.1;
/** A check cannot pass if the store was unresponsive for a larger share of the fault-free time. */
const SILENT_SHARE_MAX = 0.5;
/** Unresponsive time allowed in scripted tests, whose fault-free time may be one election. */
const SCRIPT_SILENCE_NS_MAX = 30e9;

/** Explains why a run has too few responses for a pass. Returns undefined if it has enough. */
function tooFewResponses(history: ClientHistory, isScripted: boolean): string | undefined {
  const { operations } = history;
  const responses = operations.filter(hasResponse);
  const [sent, answered] = [operations.length, responses.length].map(groupDigits);
  const summary = `only ${answered} of ${sent} operations got a response`;
  if (responses.length < operations.length * RESPONSE_SHARE_MIN) return summary;
  const { silentNanos, faultFreeNanos } = unresponsiveTimeIn(history);
  if (silentNanos <= faultFreeNanos * SILENT_SHARE_MAX) return undefined;
  if (isScripted && silentNanos <= SCRIPT_SILENCE_NS_MAX) return undefined;
  const [silentText, totalText] = [silentNanos, faultFreeNanos].map((nanos) =>
    formatSeconds(nanos / 1e9),
  );
  return `${summary}, with none for ${silentText} of ${totalText} without faults`;
}

/** Returns a check that passes only with these counts, in addition to the evidence it declares. */
export function needing<Declared extends RequiredEvidence>(
  check: Declared,
  counts: Readonly<Record<string, number>>,
): Declared {
  return { ...check, evidence: { ...(check.evidence !== 'every' && check.evidence), ...counts } };
}
