/**
 * Reduces a transcript to the steps of a script. The writes and signals before the defect set up
 * the state. The offending response, and each read after it, are the evidence that must recur.
 */
import { isDeepStrictEqual } from 'node:util';

import { isUnsupported, type Failure } from '../../../src/etcd/client';
import type { Correct } from './correct';
import { gatewayValue } from '../../../src/etcd/client/gateway';
import type { Message, RecordedAction, RecordedCall, Transcript } from '../../cluster/transcript';

/** What showed a defect. Times are those of `performance`. */
export interface ObservedDefect {
  /** The time just before the offending request. Default: no response is evidence. */
  readonly sinceMs?: number | undefined;
  /** When the defect was certain. Default: now. */
  readonly untilMs?: number | undefined;
  /** For a crash: a text in the log of the member that exited. */
  readonly logText?: string | undefined;
  /** Default: it is unknown, so that a script can show the defect, but never its absence. */
  readonly correct?: Correct | undefined;
}

/** One call: a request, or a whole stream. */
export interface Exchange extends Pick<RecordedCall, 'member' | 'rpc' | 'token'> {
  readonly type: 'exchange';
  readonly atMs: number;
  readonly endMs: number;
  readonly requests: readonly Message[];
  readonly responses: readonly Message[];
  readonly error: Failure | undefined;
  readonly isStream: boolean;
  isEvidence?: boolean;
  /** The offending request, if it is one of these. */
  offending?: Message | undefined;
  /** What this exchange must show for the defect to be absent. */
  correct?: Correct | undefined;
  /** The members whose responses to this read must agree. */
  compared?: readonly string[];
}

/** A request on a stream that is open. */
export interface StreamWrite {
  readonly type: 'write';
  readonly member: string;
  readonly atMs: number;
  readonly stream: Exchange;
  readonly request: Message;
}

/** A wait until a member serves reads again. */
interface Readiness {
  readonly type: 'ready';
  readonly member: string;
  readonly atMs: number;
}

export type ScriptStep = Exchange | StreamWrite | RecordedAction | Readiness;

const READS = /^(?:Range|Hash|Leader$|Lease(?:TimeToLive|Leases))|(?:List|Get|Status)$/;

export function isRead({ rpc, requests }: Exchange): boolean {
  return READS.test(rpc) || (rpc === 'Alarm' && requests[0]!['action'] === 0);
}

export function isServed({ responses }: Exchange): boolean {
  return responses.length > 0;
}

/** Whether the client gave up, or was still waiting, so that the store sent no verdict. */
export function isUnanswered(exchange: Exchange): boolean {
  const { code = 'cancelled' } = exchange.error ?? {};
  return !isServed(exchange) && (code === 'cancelled' || code === 'deadlineExceeded');
}

function stepsOfCall(call: RecordedCall, untilMs: number): readonly ScriptStep[] {
  const { member, rpc, token } = call;
  const sent = call.requests.filter(({ atMs }) => atMs <= untilMs);
  const received = call.responses.filter(({ atMs }) => atMs <= untilMs);
  if (sent.length === 0) return [];
  const isStream = rpc === 'Watch' || sent.length > 1;
  const stream: Exchange = {
    type: 'exchange',
    member,
    rpc,
    token,
    isStream,
    atMs: sent[0]!.atMs,
    endMs: (isStream ? undefined : received[0]?.atMs) ?? Math.min(call.endMs, untilMs),
    requests: sent.map(({ message }) => message),
    responses: received.slice(0, isStream ? Infinity : 1).map(({ message }) => message),
    error: call.endMs <= untilMs ? call.error : undefined,
  };
  const writes = (isStream ? sent : []).map(({ atMs, message: request }): StreamWrite => {
    return { type: 'write', member, atMs, stream, request };
  });
  return [stream, ...writes];
}

function changesState(step: ScriptStep): boolean {
  return step.type !== 'exchange' || (!isRead(step) && isServed(step));
}

/** Whether a request is one of a series of polls or retries, and not the last of them. */
function isRepeated(step: Exchange, later: readonly ScriptStep[]): boolean {
  if (changesState(step) || isUnanswered(step)) return false;
  const requestOf = ({ member, rpc, token, requests }: Exchange) => [member, rpc, token, requests];
  for (const next of later) {
    if (next.type === 'exchange' && isDeepStrictEqual(requestOf(next), requestOf(step)))
      return true;
    if (changesState(next)) break;
  }
  return false;
}

/** Returns the first request at or after this time, unless it only leads to a login, or probes. */
function offendingOf(calls: readonly RecordedCall[], sinceMs: number, untilMs: number) {
  const isIncidental = ({ rpc, error }: RecordedCall): boolean =>
    /^(?:Authenticate|Status)$/.test(rpc) ||
    error?.reason === 'staleToken' ||
    error?.reason === 'noUser';
  const later = calls
    .flatMap((call) => call.requests.map((request) => ({ call, ...request })))
    .filter(({ atMs }) => atMs >= sinceMs && atMs <= untilMs)
    .sort((a, b) => a.atMs - b.atMs);
  return (later.find(({ call }) => !isIncidental(call)) ?? later.at(-1))?.message;
}

function textOfRequest({ rpc, requests }: Exchange): string {
  return JSON.stringify([rpc, gatewayValue(requests)]);
}

/** The remaining TTL and the order of a list differ from one response to the next. */
function textOfResponse({ rpc, responses: [response] }: Exchange): string {
  const header = response!['header'] as Message | undefined;
  const value = gatewayValue([{ ...response, TTL: 0 }, rpc === 'Range' && header?.['revision']]);
  return JSON.stringify(value, (_, field: unknown) =>
    Array.isArray(field) ? field.map((one) => JSON.stringify(one)).sort() : field,
  );
}

/** Marks the exchanges that show the defect, and says what each must show in its absence. */
function markEvidence(
  all: readonly Exchange[],
  request: Message,
  { correct }: ObservedDefect,
): void {
  const offending = all.find(({ requests }) => requests.includes(request))!;
  const reads = all.filter((one) => isRead(one) && isServed(one) && one.rpc !== 'Status');
  const later = reads.filter(({ atMs }) => atMs >= offending.atMs);
  if (correct?.type === 'agreement') {
    for (const group of Map.groupBy(later, textOfRequest).values()) {
      const compared = [...new Set(group.map(({ member }) => member))];
      if (compared.length > 1 && new Set(group.map(textOfResponse)).size > 1)
        Object.assign(group[0]!, { isEvidence: true, compared });
    }
  } else if (correct?.type === 'unchanged') {
    for (const read of later) {
      const before = reads.findLast(
        (one) => !later.includes(one) && textOfRequest(one) === textOfRequest(read),
      );
      if (before === undefined || textOfResponse(before) === textOfResponse(read)) continue;
      read.isEvidence = true;
      read.correct = { type: 'response', message: before.responses[0]! };
    }
  } else {
    const hasFollowUps = !offending.isStream && correct?.type !== 'rejection';
    for (const step of [offending, ...(hasFollowUps ? later : [])]) {
      step.isEvidence = true;
      if (textOfRequest(step) === textOfRequest(offending)) step.correct = correct;
    }
    offending.offending = request;
  }
}

export function stepsOf(transcript: Transcript, observed: ObservedDefect): readonly ScriptStep[] {
  const { sinceMs = Infinity, logText } = observed;
  if (sinceMs === Infinity && logText === undefined) return [];
  const untilMs = Math.min(observed.untilMs ?? performance.now(), transcript.closedMs);
  const calls = [...transcript.calls];
  const all = [
    ...transcript.actions.filter(({ atMs }) => atMs <= untilMs),
    ...calls.flatMap((call) => stepsOfCall(call, untilMs)),
  ].sort((a, b) => a.atMs - b.atMs);
  const request = offendingOf(calls, sinceMs, untilMs);
  const exchanges = all.filter((step) => step.type === 'exchange');
  if (request !== undefined) markEvidence(exchanges, request, observed);
  const ready = new Set<string>();
  const starting = new Set<string>();
  const steps = all.flatMap((step, i): readonly ScriptStep[] => {
    const { member, atMs } = step;
    if (step.type === 'write') return [step];
    if (step.type !== 'exchange') {
      ready.clear();
      if (step.type === 'start') starting.add(member);
      return [step];
    }
    const { rpc, error, isEvidence } = step;
    const mayHaveCrashed = logText !== undefined && !isServed(step) && error?.type !== 'fail';
    const hasNoEffect = rpc === 'Status' || (error !== undefined && isUnsupported(error));
    const isNeeded = !hasNoEffect && (!isRead(step) || mayHaveCrashed);
    const isKept = isEvidence === true || (isNeeded && !isRepeated(step, all.slice(i + 1)));
    const showsQuorum = rpc === 'Range' && isServed(step) && !step.requests[0]!['serializable'];
    if (isKept ? !starting.has(member) : !showsQuorum || ready.has(member))
      return isKept ? [step] : [];
    ready.add(member);
    starting.delete(member);
    return [{ type: 'ready', member, atMs: isKept ? atMs : step.endMs }, ...(isKept ? [step] : [])];
  });
  const ends = exchanges.filter(({ isEvidence }) => isEvidence).map(({ endMs }) => endMs);
  const lastMs = logText === undefined ? Math.max(...ends) : Infinity;
  return steps.filter(({ atMs }) => atMs <= lastMs);
}
