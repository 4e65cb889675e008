/** Compares a reply with an outcome of the model, and says what kind of defect a difference is. */
import { findingKinds, type FindingKind } from '../../../models';
import { describeOutput } from '../../../models/etcd/etcdDescribe';
import { canonicalJson } from '../../../models/oracle/canonicalJson';
import type { Namespace } from '../../../src/client';
import { kvsOf, type EtcdKeyValue, type EtcdOutput } from '../../../src/history';
import { correctOutput, denial, type Correct } from '../../reproduce/correct';
import { Undecided } from '../../stage';
import type { Limits } from '../format/flags';
import { kinds } from '../format/kinds';
import type { Request, RequestStep } from '../format/plan';
import { alarmNames } from '../format/requestShapes';
import type { Difference, Symptom } from '../format/symptoms';
import { withoutPadding } from '../format/traits';
import { differencesIn } from './comparison';
import type { Call, RejectionGround, Outcome } from './expected';
import { CaseFailure, type Failure } from './failure';
import type { Reply } from './sender';

export interface Exchange extends Call {
  readonly reply: Reply;
  readonly startMs: number;
  readonly endMs: number;
  /** Whether nothing else could change the store meanwhile. Default false. */
  readonly isAlone?: boolean;
}

/** An exchange that no state explains, with its usual outcome if no pending write took effect. */
export interface Mismatch {
  readonly exchange: Exchange;
  readonly expected: Outcome;
}

export interface ModelOptions {
  readonly limits: Limits;
  readonly isKubernetes: boolean;
  /** Whether other clients use the store. Only the model can then check it. Default false. */
  readonly isLive?: boolean;
  /** Whether revisions may be skipped, as they are when other clients write. */
  readonly hasGaps: boolean;
  /** The differences in responses that the model passes over. Default none. */
  readonly ignores?: readonly Symptom[];
}

interface Settings {
  readonly hasGaps: boolean;
  readonly options: ModelOptions;
}

const keyRequests: readonly Request['f'][] = ['range', 'rangeStream', 'put', 'delete', 'txn'];

/** How etcd words a rejection on each ground. For an invalid request, the model has its words. */
const errorTexts: Readonly<Partial<Record<RejectionGround, readonly string[]>>> = {
  permissions: denial.texts,
  limits: ['too large', 'larger than max', 'too many operations'],
  NOSPACE: ['space exceeded'],
  CORRUPT: ['corrupt'],
};

/** The requests whose header has the newest revision, if nothing else goes on meanwhile. */
const otherWrites: readonly Request['f'][] = ['compact', 'leaseGrant', 'leaseRevoke'];
/** The API documents only this error, so any other rejection matches any error. */
const COMPACTED = 'has been compacted';

/** Returns the symptom of a reply, or undefined if the outcome explains it. */
export function symptomOf(
  exchange: Exchange,
  outcome: Outcome,
  settings: Settings,
): Symptom | undefined {
  const { ignores = [] } = settings.options;
  return symptomsOf(exchange, outcome, settings).find((symptom) => !ignores.includes(symptom));
}

/** Returns everything that is wrong with a reply, the most telling first. */
function symptomsOf(exchange: Exchange, outcome: Outcome, settings: Settings): readonly Symptom[] {
  const { request, reply } = exchange;
  const { rejection, value, state } = outcome;
  const ofRequest = (difference: Difference): Symptom => `${difference}:${nameOfRequest(request)}`;
  if (reply.type === 'full') return rejection ? [] : [ofRequest('no-space')];
  if (reply.type === 'rejected') {
    if (rejection === undefined) return [ofRequest(reply.isDenial ? 'denied' : 'rejected')];
    const isSpecified = request.f === 'range' && rejection.text.includes(COMPACTED);
    return isSpecified && !reply.error.includes(COMPACTED) ? [ofRequest('wrong-error')] : [];
  }
  if (reply.type !== 'served') return [];
  if (rejection !== undefined) return [ofRequest(`ignored-${rejection.ground}`)];
  if (value === undefined) return [];
  const inBody = differencesInBody(request, value, reply.value, settings).map((difference) =>
    difference === 'version' ? 'wrong-versions' : ofRequest(difference),
  );
  if (isHeaderRight(exchange, reply.revision, state.kv.revision, settings)) return inBody;
  if (reply.revision === 0) return ['no-revision', ...inBody];
  return [reply.revision < state.kv.revision - 1 ? 'older-revision' : 'wrong-revision', ...inBody];
}

function isHeaderRight(
  { request, isAlone }: Exchange,
  actual: number,
  expected: number,
  { hasGaps, options }: Settings,
): boolean {
  if (!keyRequests.includes(request.f))
    return hasGaps || !isAlone || !otherWrites.includes(request.f) || actual === expected;
  if (!hasGaps) return actual === expected;
  return actual >= expected || (options.isKubernetes && request.f === 'range');
}

function differencesInBody(
  request: Request,
  expected: object,
  actual: object,
  { options }: Settings,
): readonly (Difference | 'version')[] {
  if (!keyRequests.includes(request.f)) {
    // A store may grant a longer TTL than was requested.
    const textOf = (response: object): string => canonicalJson({ ...response, ttlSeconds: 0 });
    return textOf(expected) === textOf(actual) ? [] : ['wrong-response'];
  }
  const compared = (output: object) =>
    options.isKubernetes ? asKubernetesReads(request, output) : output;
  return differencesIn(request, compared(expected), compared(actual));
}

export function objectOf({ key, value, mod }: EtcdKeyValue): EtcdKeyValue {
  return { key, value, mod };
}

/** Keeps only the fields of a response that a Kubernetes API server reads. */
function asKubernetesReads(request: Request, output: EtcdOutput): object {
  const isCount = request.f === 'range' && request.value.countOnly;
  if ('kvs' in output) return { ...output, kvs: isCount ? [] : output.kvs.map(objectOf) };
  if (!('results' in output)) return output;
  const { succeeded, results } = output;
  return { succeeded, kvs: succeeded ? [] : kvsOf(results[0]).map(objectOf) };
}

export function describeReply(reply: Reply): string {
  if (reply.type === 'served') return withoutPadding(describeOutput(reply.value, true));
  const outcome = reply.type === 'lost' || reply.type === 'void' ? 'no result' : 'rejected';
  return `${outcome} (${reply.error})`;
}

/** These symptoms do not depend on the request that shows them. */
const generalKinds: Partial<Record<Symptom, FindingKind>> = {
  'wrong-versions': findingKinds.versions,
  'wrong-revision': findingKinds.counting,
  'older-revision': findingKinds.revisionsBack,
  'no-revision': findingKinds.headers,
};

function kindOf(
  { reply }: Exchange,
  { rejection }: Outcome,
  ignored: RejectionGround | undefined,
): FindingKind {
  if (ignored === 'permissions') return kinds.unauthorized;
  if (alarmNames.some((alarm) => alarm === ignored))
    return { ...kinds.accepted, failureTitle: 'A write was accepted although an alarm forbids it' };
  if (ignored !== undefined) return kinds.accepted;
  if (reply.type === 'served' || rejection !== undefined) return kinds.wrongResponse;
  return reply.type === 'rejected' && reply.isDenial ? kinds.denied : kinds.rejected;
}

/** Returns the name of a request as the store sees it. */
export function nameOfRequest(request: Request): Request['f'] {
  if (request.f !== 'scan') return request.f;
  return request.value.times === 1 ? 'range' : 'txn';
}

export function failureOfMismatch({ exchange, expected }: Mismatch, model: Settings): Failure {
  const { request, reply } = exchange;
  const { rejection, value, state } = expected;
  // A request without a response is blamed only if it took effect although it was forbidden.
  const isLost = reply.type === 'lost';
  const ignored = isLost || reply.type === 'served' ? rejection?.ground : undefined;
  const name = nameOfRequest(request);
  const found = ignored
    ? (`ignored-${ignored}:${name}` as const)
    : symptomOf(exchange, expected, model);
  const symptom = found ?? `wrong-order:${name}`;
  const actual = `${describeReply(reply)}${isLost ? ', but it took effect' : ''}`;
  const isGeneral = symptom in generalKinds;
  const isRevision = isGeneral && symptom !== 'wrong-versions' && reply.type === 'served';
  const response = value === undefined ? 'a response' : describeOutput(value, true);
  return {
    kind:
      generalKinds[symptom] ?? (found ? kindOf(exchange, expected, ignored) : kinds.wrongResponse),
    symptom,
    expected: isRevision
      ? `revision ${state.kv.revision}`
      : withoutPadding(rejection ? `rejected (${rejection.text})` : response),
    actual: isRevision ? describeRevision(reply.revision) : actual,
    // An election can cause a rejection, or a wrong answer from a member's own memory of leases.
    needsRepeat: reply.type !== 'served' || request.f.startsWith('lease'),
    dependsOnRequest: !isGeneral,
    ...(ignored && { ignored }),
  };
}

function describeRevision(revision: number): string {
  return revision === 0 ? 'no revision' : `revision ${revision}`;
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
  const kind = outcome === 'served' ? kinds.accepted : isDenial ? kinds.denied : kinds.rejected;
  const failure = {
    kind,
    symptom: `unexpectedly-${outcome}:${step.f}`,
    actual,
    expected,
    sent: request,
  } as const;
  const correct: Correct =
    outcome === 'served' ? { type: 'rejection', texts: [''] } : { type: 'served' };
  throw new CaseFailure({ ...failure, needsRepeat: outcome === 'rejected' }, startMs, correct);
}
