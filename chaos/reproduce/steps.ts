/**
 * Reduces a transcript to the steps of a script. The writes and signals before the offence set up
 * the state. The offending response, and each read after it, are the evidence that must recur.
 */
import { isDeepStrictEqual } from 'node:util';

import type { WatchRequest, WatchResponse } from '../../src/api';
import type { Failure } from '../../src/client';
import type { Message, RecordedAction, RecordedCall, Transcript } from './transcript';

/** What showed a defect. Times are those of `performance`. */
export interface Offence {
  /** The time just before the offending request. Default: no response is evidence. */
  readonly sinceMs?: number | undefined;
  /** When the defect was certain. Default: now. */
  readonly untilMs?: number | undefined;
  /** For a crash: a text in the log of the member that exited. */
  readonly logText?: string | undefined;
  /** Whether it only matters if the offending request was served. Default false. */
  readonly isAboutAccess?: boolean;
}

/** One run of `curl` or `etcdctl`: a request, or adjacent requests on one watch stream. */
export interface Exchange extends Pick<RecordedCall, 'member' | 'rpc' | 'token'> {
  readonly type: 'exchange';
  readonly atMs: number;
  readonly endMs: number;
  readonly requests: Message[];
  readonly responses: Message[];
  readonly error: Failure | undefined;
  isEvidence?: boolean;
}

/** A wait until a member serves reads again. */
interface Readiness {
  readonly type: 'ready';
  readonly member: string;
  readonly atMs: number;
}

export type ScriptStep = Exchange | RecordedAction | Readiness;

const READS = /^(?:Range|Hash|Leader$|Lease(?:TimeToLive|Leases))|(?:List|Get|Status)$/;

function isRead({ rpc, requests }: Exchange): boolean {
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

function exchangeOf(call: RecordedCall, index: number, untilMs: number): Exchange {
  const { atMs, message } = call.requests[index]!;
  const response = call.responses.filter((one) => one.atMs <= untilMs)[index];
  const responses = response === undefined ? [] : [response.message];
  const endMs = response?.atMs ?? Math.min(call.endMs, untilMs);
  const error = call.endMs <= untilMs ? call.error : undefined;
  return { ...call, type: 'exchange', atMs, endMs, requests: [message], responses, error };
}

/** curl cannot write to a stream later, so a watch after any other step gets a new stream. */
function watchesOf(call: RecordedCall, others: readonly ScriptStep[], untilMs: number): Exchange[] {
  const batches: Exchange[] = [];
  const creators: Exchange[] = [];
  for (const [i, { atMs, message }] of call.requests.entries()) {
    const last = batches.at(-1);
    const isCreation = (message as Partial<WatchRequest>).requestUnion?.$case === 'createRequest';
    if (last && !others.some((step) => step.atMs > last.atMs && step.atMs < atMs))
      last.requests.push(message);
    else if (isCreation) {
      const endMs = Math.min(call.endMs, untilMs);
      batches.push({ ...exchangeOf(call, i, untilMs), responses: [], endMs });
    }
    if (isCreation) creators.push(batches.at(-1)!);
  }
  const owners = new Map<bigint, Exchange | undefined>();
  for (const { message } of call.responses.filter(({ atMs }) => atMs <= untilMs)) {
    const { created, watchId } = message as unknown as WatchResponse;
    if (created) owners.set(watchId, creators.shift());
    (owners.get(watchId) ?? batches.at(-1))?.responses.push(message);
  }
  return batches;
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

/** Returns the first request at or after this time, unless it is only a login or a probe. */
function offendingOf(calls: readonly RecordedCall[], sinceMs: number): Message | undefined {
  const isIncidental = (rpc: string): boolean => rpc === 'Authenticate' || rpc === 'Status';
  const later = calls
    .flatMap(({ rpc, requests }) => requests.map((request) => ({ rpc, ...request })))
    .filter(({ atMs }) => atMs >= sinceMs)
    .sort((a, b) => a.atMs - b.atMs);
  return (later.find(({ rpc }) => !isIncidental(rpc)) ?? later.at(-1))?.message;
}

export function stepsOf(transcript: Transcript, offence: Offence): readonly ScriptStep[] {
  const { sinceMs = Infinity, logText, isAboutAccess } = offence;
  if (sinceMs === Infinity && logText === undefined) return [];
  const untilMs = Math.min(offence.untilMs ?? performance.now(), transcript.closedMs);
  const calls = [...transcript.calls].map((call) => {
    return { ...call, requests: call.requests.filter(({ atMs }) => atMs <= untilMs) };
  });
  const plain = [
    ...transcript.actions.filter(({ atMs }) => atMs <= untilMs),
    ...calls.flatMap((call) =>
      call.rpc === 'Watch' ? [] : call.requests.map((_, i) => exchangeOf(call, i, untilMs)),
    ),
  ];
  const changes = plain.filter(changesState);
  const watches = calls
    .filter(({ rpc }) => rpc === 'Watch')
    .flatMap((call) => watchesOf(call, changes, untilMs));
  const all = [...plain, ...watches].sort((a, b) => a.atMs - b.atMs);
  const request = offendingOf(calls, sinceMs);
  const offending = all.findIndex(
    (step) => step.type === 'exchange' && step.endMs >= sinceMs && step.requests.includes(request!),
  );
  const ready = new Set<string>();
  const starting = new Set<string>();
  const steps = all.flatMap((step, i): readonly ScriptStep[] => {
    const { member, atMs } = step;
    if (step.type !== 'exchange') {
      ready.clear();
      if (step.type === 'start') starting.add(member);
      return [step];
    }
    const isFollowUp = offending >= 0 && i > offending && !isAboutAccess && isServed(step);
    step.isEvidence = i === offending || (isFollowUp && isRead(step));
    const mayHaveCrashed = logText !== undefined && !isServed(step) && step.error?.type !== 'fail';
    const isNeeded = step.rpc !== 'Status' && (!isRead(step) || step.isEvidence || mayHaveCrashed);
    const isKept = i === offending || (isNeeded && !isRepeated(step, all.slice(i + 1)));
    const showsQuorum =
      step.rpc === 'Range' && isServed(step) && !step.requests[0]!['serializable'];
    if (isKept ? !starting.has(member) : !showsQuorum || ready.has(member))
      return isKept ? [step] : [];
    ready.add(member);
    starting.delete(member);
    return [{ type: 'ready', member, atMs: isKept ? atMs : step.endMs }, ...(isKept ? [step] : [])];
  });
  const ends = steps.flatMap((step) => ('isEvidence' in step && step.isEvidence ? step.endMs : []));
  const lastMs = logText === undefined ? Math.max(...ends) : Infinity;
  return steps.filter(({ atMs }) => atMs <= lastMs);
}
