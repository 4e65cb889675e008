/** Compares a reply with an outcome of the model, and says what kind of defect a difference is. */
import { findingKinds, type FindingKind } from '../../../models';
import { describeOutput } from '../../../models/etcd/etcdDescribe';
import { canonicalJson } from '../../../models/oracle/canonicalJson';
import type { Namespace } from '../../../src/client';
import { kvsOf, type EtcdKeyValue, type EtcdOutput } from '../../../src/history';
import { correctOutput, denial, type Correct } from '../../reproduce/correct';
import { Undecided } from '../../stage';
import { responsesCheck } from './checks';
import { ALL_VERSIONS, mismatchIn } from './comparison';
import { wronglyAccepted, wronglyRejected } from '../../searches/requests/findings';
import type { Limits } from '../format/flags';
import { alarmNames, type Request, type RequestStep } from '../format/plan';
import { withoutPadding } from '../format/traits';
import type { Call, Ground, Outcome } from './expected';
import { CaseFailure, kinds, type Failure } from './failure';
import type { Reply } from './sender';

export interface Exchange extends Call {
  readonly reply: Reply;
  readonly startMs: number;
  readonly endMs: number;
}

/** An exchange that no state explains, with its usual outcome if no pending write took effect. */
export interface Mismatch {
  readonly exchange: Exchange;
  readonly expected: Outcome;
}

export interface ModelOptions {
  readonly limits: Limits;
  readonly isKubernetes: boolean;
  /** Whether revisions may be skipped, as they are when other clients write. */
  readonly hasGaps: boolean;
  /** Whether the versions of keys are left to other tests. Default false. */
  readonly ignoresVersions?: boolean;
}

interface Settings {
  readonly hasGaps: boolean;
  readonly options: ModelOptions;
}

const keyRequests: readonly Request['f'][] = ['range', 'rangeStream', 'put', 'delete', 'txn'];

/** How etcd words a rejection on each ground. For an invalid request, the model has its words. */
const errorTexts: Readonly<Partial<Record<Ground, readonly string[]>>> = {
  permissions: denial.texts,
  limits: ['too large', 'larger than max', 'too many operations'],
  NOSPACE: ['space exceeded'],
  CORRUPT: ['corrupt'],
};

/** Returns a short name of the difference, or undefined if the outcome explains the reply. */
export function differenceOf(
  { request, reply }: Exchange,
  { state, rejection, value }: Outcome,
  { hasGaps, options }: Settings,
): string | undefined {
  if (reply.type === 'full') return rejection ? undefined : 'rejected for lack of space';
  if (reply.type === 'rejected') {
    if (rejection !== undefined) return undefined;
    return reply.isDenial ? 'denied' : 'rejected';
  }
  if (reply.type !== 'served') return undefined;
  if (rejection !== undefined) return `served despite ${rejection.ground}`;
  if (value === undefined) return undefined;
  if (!keyRequests.includes(request.f)) {
    // A store may grant a longer TTL than was requested.
    const [wanted, got] = [value, reply.value].map((one) =>
      canonicalJson({ ...one, ttlSeconds: 0 }),
    );
    return wanted === got ? undefined : 'response';
  }
  const isHeaderRight = hasGaps
    ? reply.revision >= state.kv.revision || (options.isKubernetes && request.f === 'range')
    : reply.revision === state.kv.revision;
  if (!isHeaderRight) return 'revision';
  const [expected, actual] = [value, reply.value].map((output) =>
    options.isKubernetes ? asKubernetesReads(output as EtcdOutput) : output,
  );
  const step = request.f === 'rangeStream' ? { ...request, f: 'range' } : request;
  const leftOut = new Set(options.ignoresVersions ? [ALL_VERSIONS] : []);
  return mismatchIn(step as never, expected as never, actual as never, leftOut);
}

export function objectOf({ key, value, mod }: EtcdKeyValue): EtcdKeyValue {
  return { key, value, mod };
}

/** Keeps only the fields of a response that a Kubernetes API server reads. */
function asKubernetesReads(output: EtcdOutput): object {
  if ('kvs' in output) return { ...output, kvs: output.kvs.map(objectOf) };
  if (!('results' in output)) return output;
  const { succeeded, results } = output;
  return { succeeded, kvs: succeeded ? [] : kvsOf(results[0]).map(objectOf) };
}

export function describeReply(reply: Reply): string {
  if (reply.type === 'served') return withoutPadding(describeOutput(reply.value, true));
  const outcome = reply.type === 'lost' || reply.type === 'void' ? 'no result' : 'rejected';
  return `${outcome} (${reply.error})`;
}

function kindOf(
  difference: string,
  { reply }: Exchange,
  { state, rejection }: Outcome,
): FindingKind {
  if (difference === 'order') return responsesCheck;
  if (rejection?.ground === 'permissions') return kinds.unauthorized;
  if (alarmNames.some((alarm) => alarm === rejection?.ground))
    return {
      ...wronglyAccepted,
      failureTitle: 'A write was accepted although an alarm forbids it',
    };
  if (rejection !== undefined) return wronglyAccepted;
  if (reply.type === 'rejected' && reply.isDenial) return kinds.denied;
  if (reply.type !== 'served') return wronglyRejected;
  if (difference === 'version') return findingKinds.versions;
  if (difference !== 'revision') return responsesCheck;
  return reply.revision < state.kv.revision - 1
    ? findingKinds.revisionsBack
    : findingKinds.counting;
}

/** Returns the name of a request as the store sees it. */
export function nameOfRequest(request: Request): string {
  if (request.f !== 'scan') return request.f;
  return request.value.times === 1 ? 'range' : 'txn';
}

export function failureOfMismatch({ exchange, expected }: Mismatch, model: Settings): Failure {
  const { request, reply } = exchange;
  const { rejection, value, state } = expected;
  // A request without a response is blamed only if it took effect although it was forbidden.
  const isLost = reply.type === 'lost';
  const ignored = isLost || reply.type === 'served' ? rejection?.ground : undefined;
  const difference = ignored
    ? `served despite ${ignored}`
    : (differenceOf(exchange, expected, model) ?? 'order');
  const actual = `${describeReply(reply)}${isLost ? ', but it took effect' : ''}`;
  const isRevision = difference === 'revision' && reply.type === 'served';
  const response = value === undefined ? 'a response' : describeOutput(value, true);
  const kind = kindOf(difference, exchange, expected);
  const isGeneral = isRevision || difference === 'version';
  return {
    kind,
    symptom: isGeneral ? kind.kind : `${difference} of ${nameOfRequest(request)}`,
    expected: isRevision
      ? `revision ${state.kv.revision}`
      : withoutPadding(rejection ? `rejected (${rejection.text})` : response),
    actual: isRevision ? `revision ${reply.revision}` : actual,
    // An election can cause a rejection, or a wrong answer from a member's own memory of leases.
    needsRepeat: reply.type !== 'served' || request.f.startsWith('lease'),
    dependsOnRequest: !isGeneral,
    ...(ignored && { ignored }),
  };
}

/** Returns what a script must observe in place of a mismatch. */
export function correctOf(
  { exchange, expected: { rejection, value, state } }: Mismatch,
  { hasGaps }: Settings,
  { toStore }: Namespace,
): Correct {
  if (rejection !== undefined)
    return { type: 'rejection', texts: errorTexts[rejection.ground] ?? [rejection.text] };
  if (value === undefined || !keyRequests.includes(exchange.request.f)) return { type: 'served' };
  return correctOutput(value, toStore, hasGaps ? undefined : state.kv.revision);
}

/** Ends the case unless a request had the outcome that its step expects. */
export function assertExpected(step: RequestStep, { request, reply, startMs }: Exchange): void {
  const { expect: expected = 'either' } = step;
  if (expected === 'either') return;
  const actual = describeReply(reply);
  if (reply.type === 'lost' || reply.type === 'void') throw new Undecided(`${step.f}: ${actual}`);
  const outcome = reply.type === 'served' ? 'served' : 'rejected';
  if (outcome === expected) return;
  const isDenial = reply.type === 'rejected' && reply.isDenial;
  const kind = outcome === 'served' ? wronglyAccepted : isDenial ? kinds.denied : wronglyRejected;
  const failure = { kind, symptom: `${outcome} ${step.f}`, actual, expected, sent: request };
  const correct: Correct =
    outcome === 'served' ? { type: 'rejection', texts: [''] } : { type: 'served' };
  throw new CaseFailure({ ...failure, needsRepeat: outcome === 'rejected' }, startMs, correct);
}
