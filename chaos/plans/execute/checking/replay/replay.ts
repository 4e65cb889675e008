/**
 * Checks concurrent requests without a search. Revisions give the order of the writes, so each
 * response can be replayed alone, on the keys at its own revision, and compared with real time.
 */
import { findingKinds } from '../../../../../models';
import { headerSymptoms } from '../../../format/symptoms';
import type { ModelOptions } from '../responses';
import { uncausedChanges } from './causes';
import type { Violation } from './evidence';
import { factsOf, type Facts } from './facts';
import { isKeyRequest, type Recorded, type Recording } from './recording';
import { wrongResponseIn } from './wrongResponse';
import { isForLeaseRules, violationsOfRules } from './wrongStreams';

export interface ReplayResult {
  /** The first violation with each symptom. One that leaves the state wrong is the last. */
  readonly violations: readonly Violation[];
  /** How many responses the replay has found right, beside those of the sequential model. */
  readonly checkedCount: number;
}

export function replay(recording: Recording, options: ModelOptions): ReplayResult {
  // A store whose revisions are known to be wrong gives no order.
  if (headerSymptoms.some((symptom) => options.ignores?.includes(symptom)))
    return { violations: [], checkedCount: 0 };
  const facts = factsOf(recording, options);
  const ofRules = violationsOfRules(facts);
  const violations = ofRules.filter((one) => !isOfPreviousValue(one));
  let checkedCount = options.isKubernetes ? 0 : recording.exchanges.filter(isForLeaseRules).length;
  const isStateWrong = (): boolean => violations.at(-1)?.failure.leavesWrongState === true;
  for (const exchange of writesFirst(facts)) {
    if (isStateWrong()) break;
    if (exchange.isCompared || !isKeyRequest(exchange.request)) continue;
    const verdict = wrongResponseIn(exchange, facts);
    if (verdict === 'right') checkedCount += 1;
    else if (verdict !== 'unknown' && !hasSymptom(violations, verdict)) violations.push(verdict);
  }
  if (!isStateWrong()) violations.push(...uncausedChanges(facts));
  if (!isStateWrong()) violations.push(...ofRules.filter(isOfPreviousValue));
  return { violations, checkedCount };
}

/** A wrong write or event would make the right reads after it look wrong. */
function writesFirst({ recording, writes }: Facts): readonly Recorded[] {
  const inOrder = [...writes.values()].sort((a, b) => a.reply.revision - b.reply.revision);
  const others = recording.exchanges.toSorted((a, b) => a.endMs - b.endMs);
  return [...new Set([...inOrder, ...others])];
}

/** A previous value also looks wrong if the log lacks the change before it, so it comes last. */
function isOfPreviousValue({ failure }: Violation): boolean {
  return failure.kind === findingKinds.previous;
}

function hasSymptom(violations: readonly Violation[], { failure }: Violation): boolean {
  return violations.some((one) => one.failure.symptom === failure.symptom);
}
