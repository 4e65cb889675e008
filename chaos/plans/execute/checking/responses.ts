/** Compares a reply with an outcome of the model, and says what kind of defect a difference is. */
import { findingKinds, type FindingKind } from '../../../../models';
import { describeOutput } from '../../../../models/etcd/etcdDescribe';
import { canonicalJson } from '../../../../models/oracle/canonicalJson';
import type { Namespace } from '../../../../src/etcd/client';
import {
  kvsOf,
  leavesOf,
  type EtcdKeyValue,
  type EtcdOutput,
  type TxnOutput,
} from '../../../../src/history';
import { correctLease, correctOutput, denial, type Correct } from '../../../stage/script/correct';
import { Undecided } from '../../../stage';
import type { Limits } from '../../format/flags';
import { kinds } from '../../format/kinds';
import type { Request, RequestStep } from '../../format/plan';
import { alarmNames, isEtcdRequest } from '../../format/requestShapes';
import { isSelfExplaining, type Difference, type Symptom } from '../../format/symptoms';
import { hasOperations } from '../../draw/transactions';
import { differencesIn } from './comparison';
import type { Call, Outcome } from './expected';
import { COMPACTED, describeErrors, isAmong, type RejectionCause } from './expectedErrors';
import { CaseFailure, type Failure } from '../failure';
import type { Reply } from './reply';
import { withoutPadding } from '../../format/describe';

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
  readonly adoptedAt?: number;
  readonly hasGaps: boolean;
  readonly options: ModelOptions;
}

const keyRequests: readonly Request['f'][] = ['range', 'rangeStream', 'put', 'delete', 'txn'];

/** How etcd words a rejection on each cause. For an invalid request, the model has its words. */
const errorTexts: Readonly<Partial<Record<RejectionCause, readonly string[]>>> = {
  permissions: denial.texts,
  limits: ['too large', 'larger than max', 'too many operations'],
  NOSPACE: ['space exceeded'],
  CORRUPT: ['corrupt'],
};

/** These touch the key-value store too, so the revision in their header must not be unset. */
const otherWrites: readonly Request['f'][] = ['compact', 'leaseRevoke'];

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
  if (reply.type === 'full') return rejection?.cause === 'NOSPACE' ? [] : [ofRequest('no-space')];
  if (reply.type === 'rejected') {
    if (rejection === undefined) return [ofRequest(reply.isDenial ? 'denied' : 'rejected')];
    const isRight =
      !hasErrorCode(request, rejection.text, settings) || isAmong(rejection.errors, reply);
    return isRight ? [] : [ofRequest('wrong-error')];
  }
  if (reply.type !== 'served') return [];
  if (rejection !== undefined)
    return [rejection.symptom ?? ofRequest(`ignored-${rejection.cause}`)];
  const inBody = (value ? differencesInBody(request, value, reply.value, settings) : []).map(
    (difference) => (difference === 'version' ? 'wrong-versions' : ofRequest(difference)),
  );
  const revision = settings.options.isKubernetes
    ? revisionForKubernetes(request, reply, outcome)
    : state.kv.revision;
  const inHeader = symptomOfHeader(exchange, reply.revision, revision, settings);
  return [inHeader ?? [], inBody].flat().map((symptom) => byRequestForm(symptom, request));
}

/**
 * Returns the least revision that Kubernetes needs in a header. After a conflict, it reads one only
 * without a failure branch, to wait in its cache for the object's change, and can do without.
 */
function revisionForKubernetes(
  request: Request,
  { revision }: Reply & { readonly type: 'served' },
  { value, state: { kv } }: Outcome,
): number {
  if (request.f !== 'txn' || (value as TxnOutput | undefined)?.succeeded) return kv.revision;
  const { compare, failure } = request.value;
  const change = kv.events.flat().findLast((event) => event.kv.key === compare[0]?.key);
  const isRead = failure.length === 0 && compare[0]?.value !== 0 && revision !== 0;
  return isRead && change ? change.kv.mod : revision;
}

/** The end of a watch or of a stream has no code. Kubernetes reads only one error. */
function hasErrorCode({ f }: Request, text: string, { options }: Settings): boolean {
  if (options.isKubernetes) return f.startsWith('range') && text.includes(COMPACTED);
  return f !== 'watch' && f !== 'renew';
}

/** Two rare forms of request can be wrong in many fields, which are all one defect. */
function byRequestForm(symptom: Symptom, request: Request): Symptom {
  const isOfState = /^(?:wrong-succeeded|wrong-revision|older-revision)/.test(symptom);
  if (isOfState && request.f === 'txn' && !hasOperations(request.value)) return 'stale-comparison';
  const hasUnorderedLimit = (isEtcdRequest(request) ? leavesOf(request) : []).some(
    ({ f, value }) => f === 'range' && value.limit! > 0 && value.sortTarget && !value.sortOrder,
  );
  const isOfKeys = /^(?:wrong-(?:key|value|create|mod|lease):|wrong-versions)/.test(symptom);
  return isOfKeys && hasUnorderedLimit ? 'unordered-limit' : symptom;
}

function symptomOfHeader(
  { request, isAlone }: Exchange,
  actual: number,
  expected: number,
  { hasGaps, options }: Settings,
): Symptom | undefined {
  if (actual === expected) return undefined;
  if (keyRequests.includes(request.f)) {
    // A revision from before the start of the plan is negative.
    const isRead = request.f === 'range' && actual !== 0;
    if (isRead && request.value.serializable && actual < expected) return undefined;
    if (hasGaps && (actual > expected || (options.isKubernetes && request.f.startsWith('range'))))
      return undefined;
  } else if (hasGaps || !isAlone || (actual === 0 && !otherWrites.includes(request.f)))
    return undefined;
  if (actual === 0) return 'no-revision';
  return actual < expected - 1 ? 'older-revision' : 'wrong-revision';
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

/** Kubernetes reads only some fields of a key, and a store may be known to get others wrong. */
export function comparedFieldsOf(kv: EtcdKeyValue, options: ModelOptions): EtcdKeyValue {
  const lacksField = options.ignores?.some((one) => /^wrong-(?:versions|create:|lease:)/.test(one));
  return options.isKubernetes || lacksField ? objectOf(kv) : kv;
}

/** Keeps only the fields of a response that a Kubernetes API server reads. */
export function asKubernetesReads(request: Request, output: EtcdOutput): object {
  if ('kvs' in output && (request.f === 'range' || request.f === 'rangeStream')) {
    const { countOnly, keysOnly, end } = request.value;
    if (countOnly) return { count: output.count };
    if (keysOnly) return { kvs: output.kvs.map(({ key }) => ({ key, value: '' })) };
    const kvs = output.kvs.map(objectOf);
    // After a Range, the count shows whether more objects follow.
    const more = request.f === 'rangeStream' && { more: output.more };
    return end ? { kvs, count: output.count, ...more } : { kvs };
  }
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

const kindsOfForms: Partial<Record<Symptom, FindingKind>> = {
  'written-twice': kinds.writtenTwice,
  'written-twice-nested': kinds.writtenTwice,
  'written-twice-open': kinds.writtenTwice,
  'stale-comparison': findingKinds.stale,
};

function kindOf(
  { reply }: Exchange,
  { rejection }: Outcome,
  ignored: RejectionCause | undefined,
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
  const ignored = isLost || reply.type === 'served' ? rejection?.cause : undefined;
  const name = nameOfRequest(request);
  const found = ignored
    ? (rejection!.symptom ?? (`ignored-${ignored}:${name}` as const))
    : symptomOf(exchange, expected, model);
  const symptom = found ?? `wrong-order:${name}`;
  const code = reply.type === 'rejected' && rejection ? ` with the code ${reply.code}` : '';
  const actual = `${describeReply(reply)}${isLost ? ', but it took effect' : code}`;
  const isGeneral = symptom in generalKinds;
  const isOfHeader = isGeneral ? symptom !== 'wrong-versions' : symptom === 'stale-comparison';
  const isRevision = isOfHeader && reply.type === 'served';
  const isOfError = rejection !== undefined && reply.type === 'rejected';
  const reason = isOfError ? describeErrors(rejection.errors) : rejection?.text;
  const response = value === undefined ? 'a response' : describeOutput(value, true);
  return {
    kind:
      generalKinds[symptom] ??
      kindsOfForms[symptom] ??
      (found ? kindOf(exchange, expected, ignored) : kinds.wrongResponse),
    symptom,
    expected: isRevision
      ? `revision ${state.kv.revision}`
      : withoutPadding(rejection ? `rejected (${reason})` : response),
    actual: isRevision ? describeRevision(reply.revision) : actual,
    // An election can cause a rejection, or a wrong answer from a member's own memory of leases.
    // A write without a response may have taken effect after the model adopted a state.
    needsRepeat:
      reply.type !== 'served' || request.f.startsWith('lease') || Boolean(model.adoptedAt),
    dependsOnRequest: !isGeneral && !isSelfExplaining(symptom),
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
    return { type: 'rejection', texts: errorTexts[rejection.cause] ?? rejection.errors };
  const { request } = exchange;
  if (request.f === 'leaseTimeToLive' && value !== undefined)
    return correctLease(value, state.ttls[request.value.lease], toStore);
  if (value === undefined || !keyRequests.includes(request.f)) return { type: 'served' };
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
