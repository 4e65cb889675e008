/** Compares one response with real time, with the model at its revision, and with its events. */
import { findingKinds } from '../../../../../models';
import { OracleRejection } from '../../../../../models/oracle/naiveModel';
import { covers, leavesOf, type EtcdRequest } from '../../../../../src/history';
import { kinds } from '../../../format/kinds';
import { headerSymptoms } from '../../../format/symptoms';
import type { Failure } from '../../failure';
import { emptyState, type Outcome } from '../expected';
import { mayBeStale } from '../model';
import {
  describeReply,
  failureOfMismatch,
  nameOfRequest,
  symptomOf,
  type ModelOptions,
} from '../responses';
import { describeEvents, describeKeys, describeRecorded, type Violation } from './evidence';
import type { Facts } from './facts';
import { hasWritten, isServedKeyRequest, type Recorded, type Served } from './recording';
import type { Replayed } from './timeline';
import { describePlanned } from '../../../format/describe';

/** A response is `unknown` if the recording does not say what the right one was. */
type Verdict = Violation | 'right' | 'unknown';

/** The errors that depend only on a request and on the keys. */
const errorsOfKeys = [
  'etcdserver: key not found',
  'etcdserver: mvcc: required revision is a future revision',
];
/** A sequential request may get these fields wrong without any harm to the order of writes. */
const OF_METADATA = /^wrong-(?:versions|create|lease)/;
/** The counterexample lists this many of the keys that the request reads. */
const LISTED_KEYS_MAX = 6;

export function wrongResponseIn(exchange: Recorded, facts: Facts): Verdict {
  const verdict = isServedKeyRequest(exchange)
    ? ofServed(exchange, facts)
    : ofRejected(exchange, facts);
  if (typeof verdict === 'string') return verdict;
  const { request } = exchange;
  return { ...verdict, failure: { ...verdict.failure, request, sent: request } };
}

function ofServed(exchange: Served, facts: Facts): Verdict {
  const { timeline, realTime, options } = facts;
  const { request, reply, startMs } = exchange;
  const isWrite = hasWritten(exchange, options.isKubernetes);
  if (!isWrite && !hasExactHeader(exchange, facts)) return inWindow(exchange, facts);
  const revision = isWrite ? reply.revision - 1 : reply.revision;
  const rival = isWrite ? facts.writes.get(reply.revision) : exchange;
  if (rival !== exchange && rival !== undefined) return reusedRevision(exchange, rival);
  const newest = mayBeStale(request) ? undefined : realTime.newestBefore(startMs);
  if (newest !== undefined && revision < newest.reply.revision)
    return isWrite ? reusedRevision(exchange, newest) : staleRead(exchange, newest, facts);
  const replayed = timeline.replay(request, revision, reply.value);
  if (!replayed.isCertain) return 'unknown';
  if (!isExplained(exchange, replayed, facts)) return mismatch(exchange, revision, facts);
  return isWrite ? ofEvents(exchange, replayed, facts) : 'right';
}

/** Kubernetes uses the header of a read only for a new list, where it starts a watch. */
function hasExactHeader({ request, step }: Served, { options }: Facts): boolean {
  if (!options.isKubernetes) return true;
  const isRead = request.f === 'range' || request.f === 'rangeStream';
  const isList = isRead && request.value.end && !request.value.revision && !request.value.countOnly;
  return Boolean(isList) && step === undefined;
}

/** Accepts a response that is right at any revision that real time allows. */
function inWindow(exchange: Recorded, facts: Facts): Verdict {
  const { timeline, realTime } = facts;
  const { request, reply, startMs, endMs } = exchange;
  const floor = mayBeStale(request) ? 1 : realTime.floorAt(startMs);
  const ceiling = Math.max(floor, realTime.ceilingAt(endMs));
  const claimed = reply.type === 'served' ? reply.value : undefined;
  const revisions = timeline.revisionsBetween(floor, ceiling);
  let isCertain = true;
  for (const revision of reply.type === 'served' ? revisions : [floor, ...revisions]) {
    const replayed = timeline.replay(request, revision, claimed);
    if (isExplained(exchange, replayed, facts)) return 'right';
    isCertain &&= replayed.isCertain;
  }
  return isCertain ? mismatch(exchange, floor, facts) : 'unknown';
}

/** A rejection has no revision. The recording does not say who may do what, or what is full. */
function ofRejected(exchange: Recorded, facts: Facts): Verdict {
  const { reply } = exchange;
  const isOfKeys =
    reply.type === 'rejected' && reply.isCertain && errorsOfKeys.includes(reply.error);
  return isOfKeys ? inWindow(exchange, facts) : 'unknown';
}

function outcomeOf({ response, model }: Replayed): Outcome {
  const state = { ...emptyState(), kv: model };
  if (!(response instanceof OracleRejection)) return { state, value: response };
  const errors = response.messages;
  return { state, rejection: { cause: 'validity', text: errors[0]!, errors } };
}

/** The replay has placed the request by its revision, so only its body is left to compare. */
function settingsOf({ options }: Facts): { hasGaps: boolean; options: ModelOptions } {
  const ignores = [...(options.ignores ?? []), ...headerSymptoms];
  return { hasGaps: true, options: { ...options, ignores } };
}

function isExplained(exchange: Recorded, replayed: Replayed, facts: Facts): boolean {
  return symptomOf(exchange, outcomeOf(replayed), settingsOf(facts)) === undefined;
}

function mismatch(exchange: Recorded, revision: number, facts: Facts): Violation {
  const { request, reply, step } = exchange;
  const claimed = reply.type === 'served' ? reply.value : undefined;
  const expected = outcomeOf(facts.timeline.replay(request, revision, claimed));
  const failure = failureOfMismatch({ exchange, expected }, settingsOf(facts));
  const lines = [describeState(exchange, revision, facts), describeRecorded(exchange)];
  if (!isServedKeyRequest(exchange)) return { failure, lines };
  const twin = step && request.f === 'range' && differentTwinOf(exchange, facts);
  if (twin) return unrepeatableRead(exchange, twin);
  const isWrite = hasWritten(exchange, facts.options.isKubernetes);
  // The requests of a step may be wrong without any race, and keep the kind that they have then.
  const isRace = step === undefined && !OF_METADATA.test(failure.symptom);
  const kind = isRace ? findingKinds[isWrite ? 'torn' : 'snapshots'] : failure.kind;
  return { failure: { ...failure, kind, leavesWrongState: isWrite }, lines };
}

function describeState({ request }: Recorded, revision: number, facts: Facts): string {
  const compared = request.f === 'txn' ? request.value.compare : [];
  const spans = leavesOf(request as EtcdRequest).flatMap((leaf) =>
    'key' in leaf ? { ...leaf.value, key: leaf.key } : [],
  );
  const keys = facts.timeline
    .at(revision)
    .keys.filter(({ key }) => [...compared, ...spans].some((span) => covers(span, key)));
  const listed = describeKeys(keys.slice(0, LISTED_KEYS_MAX), facts.options);
  const rest = keys.length > LISTED_KEYS_MAX ? ` and ${keys.length - LISTED_KEYS_MAX} more` : '';
  return `at revision ${revision}, the store has ${listed}${rest}`;
}

/** Two results of one read are simpler evidence than the model, and stored plans name them so. */
function differentTwinOf(read: Served, { recording }: Facts): Served | undefined {
  return recording.exchanges
    .filter(isServedKeyRequest)
    .filter(({ step, reply }) => step === read.step && reply.revision === read.reply.revision)
    .filter(({ request }) => describePlanned(request) === describePlanned(read.request))
    .find(({ reply }) => describeReply(reply) !== describeReply(read.reply));
}

function unrepeatableRead(read: Served, twin: Served): Violation {
  const failure = {
    kind: kinds.unrepeatable,
    symptom: 'unrepeatable-read',
    actual: describeReply(read.reply),
    expected: `as for another client, ${describeReply(twin.reply)}`,
  } as const;
  return { failure, lines: [describeRecorded(twin), describeRecorded(read)] };
}

function staleRead(read: Served, earlier: Served, facts: Facts): Violation {
  const { request, reply } = read;
  const { revision } = earlier.reply;
  const replayed = facts.timeline.replay(request, revision, reply.value);
  const hasOldKeys = replayed.isCertain && !isExplained(read, replayed, facts);
  const named: Pick<Failure, 'kind' | 'symptom'> = hasOldKeys
    ? { kind: findingKinds.stale, symptom: `stale:${nameOfRequest(request)}` }
    : { kind: findingKinds.revisionsBack, symptom: 'older-revision' };
  const texts = { actual: `revision ${reply.revision}`, expected: `at least ${revision}` };
  const lines = [describeRecorded(earlier), `after that, ${describeRecorded(read)}`];
  return { failure: { ...named, ...texts }, lines };
}

function reusedRevision(write: Served, other: Served): Violation {
  const failure = {
    kind: kinds.reusedRevision,
    symptom: 'reused-revision',
    actual: `revision ${write.reply.revision}`,
    expected: `a revision of its own, after ${other.reply.revision}`,
    leavesWrongState: true,
  } as const;
  return { failure, lines: [describeRecorded(other), describeRecorded(write)] };
}

function ofEvents(write: Served, { events }: Replayed, { log, options }: Facts): Verdict {
  const { revision } = write.reply;
  if (!log.covers(revision)) return 'right';
  const logged = log.changes.get(revision)?.events ?? [];
  const [actual, expected] = [describeEvents(logged, options), describeEvents(events, options)];
  if (actual === expected) return 'right';
  const failure = { kind: findingKinds.missed, symptom: 'watch:missed', actual, expected } as const;
  const lines = [describeRecorded(write), `for revision ${revision}, a watch delivers ${actual}`];
  return { failure: { ...failure, leavesWrongState: true }, lines };
}
