/** Maelstrom's `lin-kv` protocol, and the optional reports of a node about its Raft state. */

import { shortened } from '../../base/helpers/words';
import type { RaftState } from '../raftInvariants';
import type { RaftPromise } from '../raftPromises';
import { TestMistake } from '../testMistake';
import type { OperationResponse, Request } from '../vocabulary';

export type Body = Record<string, unknown> & {
  type: string;
  msg_id?: number;
  in_reply_to?: number;
  raft_promise?: RaftPromise | null;
};

export interface Message {
  readonly dest: string;
  readonly body: Body;
  readonly line: string;
}

const KEY_MISSING = 20;
const COMPARISON_FAILED = 22;
const definiteErrors: readonly unknown[] = [1, 10, 11, 12, 14, 20, 21, 22, 30];
const EXCERPT_LENGTH_MAX = 200;

export function protocolError(problem: string, line: string): TestMistake {
  return new TestMistake(`the node ${problem}:\n${shortened(line, EXCERPT_LENGTH_MAX)}`);
}

export function parseMessage(line: string): Message {
  try {
    const { dest, body } = JSON.parse(line) as Partial<Message>;
    if (typeof dest === 'string' && body && typeof body === 'object') return { dest, body, line };
  } catch {
    // Invalid JSON gets the same advice as JSON of the wrong shape.
  }
  const advice = 'Standard output is for {"src", "dest", "body"}; log to standard error';
  throw protocolError(`printed a line that is not a Maelstrom message. ${advice}`, line);
}

export function requestBody({ f, key, value }: Request): Body {
  if (!/^\d+$/.test(key ?? '')) throw new TestMistake(`a key must be an integer, got ${key}`);
  if (f !== 'cas') return { type: f, key: Number(key), value };
  const [from, to] = value as readonly number[];
  return { type: f, key: Number(key), from, to };
}

function errorText({ code = 0, text }: Body): string {
  return `error ${JSON.stringify(code)}${typeof text === 'string' ? ` (${text})` : ''}`;
}

/** Describes an error. A missing key and a failed comparison are results, not errors. */
export function errorTextOf(body: Body): string | undefined {
  const isResult = body['code'] === KEY_MISSING || body['code'] === COMPARISON_FAILED;
  return body.type === 'error' && !isResult ? errorText(body) : undefined;
}

export function responseOf(f: string, body: Body): OperationResponse {
  const { type, value = null, code = 0 } = body;
  if (type === `${f}_ok`) return { outcome: 'ok', value: f === 'read' ? value : true };
  if (type !== 'error')
    throw protocolError(`must respond to ${f} with ${f}_ok or error`, JSON.stringify(body));
  if (f === 'read' && code === KEY_MISSING) return { outcome: 'ok', value: null };
  if (f === 'cas' && (code === KEY_MISSING || code === COMPARISON_FAILED))
    return { outcome: 'fail', value: false };
  return { outcome: definiteErrors.includes(code) ? 'fail' : 'info', error: errorText(body) };
}

/** Returns the id of the node that a report names as its vote; null if it has not voted. */
export function reportedVote(body: Body, names: readonly string[]): RaftState['vote'] {
  const { vote } = body;
  if (vote === undefined) return undefined;
  if (vote === null || vote === '') return null;
  if (names.includes(vote as string)) return names.indexOf(vote as string);
  throw protocolError(`must report a "vote" of ${names.join(', ')} or ""`, JSON.stringify(body));
}

/** Applies a report. A missing number is 0, because Go's `omitempty` leaves zeros out. */
export function reportedState(before: RaftState, body: Body): RaftState {
  const { role, term = 0, state, index = 0, log, dropped = 0, commit = 0 } = body;
  const terms = (log ?? []) as readonly number[];
  const isValid =
    (role === undefined ? state !== undefined : typeof role === 'string' && 'term' in body) &&
    Array.isArray(log ?? []) &&
    [term, index, dropped, commit, ...terms].every(Number.isInteger);
  if (!isValid) {
    const expected = 'a "role" with an integer "term", or a "state" with an integer "index"';
    throw protocolError(`must report ${expected}`, JSON.stringify(body));
  }
  return {
    ...before,
    ...(body['confirms_reads'] === true && { confirmsReads: true }),
    ...(role !== undefined && { term, isLeader: /leader$/i.test(role as string) }),
    ...(state !== undefined && { applied: index, stateMachine: state }),
    ...(log !== undefined && { log: terms.map((term) => ({ term })), dropped, committed: commit }),
  } as RaftState;
}
