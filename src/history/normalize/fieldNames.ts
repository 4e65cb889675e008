/** Field names that recorders commonly use, from which `fieldPlan.ts` infers what fields mean. */

import type { Fields } from '../values';
import { isCas } from './operationNames';

/** Common names for each native field, in lowercase without separators, best first. */
export const commonNames = {
  id: ['id', 'opid', 'operationid', 'requestid', 'reqid'],
  process: [
    'process',
    'client',
    'clientid',
    'thread',
    'threadid',
    'worker',
    'workerid',
    'pid',
    'clientname',
    'threadname',
    'workername',
    'processid',
    'goroutine',
    'tid',
    'session',
    'user',
  ],
  f: [
    'f',
    'op',
    'operation',
    'method',
    'command',
    'cmd',
    'action',
    'function',
    'fn',
    'kind',
    'verb',
    'optype',
    'opname',
    'operationtype',
    'operationname',
    'name',
    'type',
  ],
  key: ['key', 'k', 'register'],
  input: ['input', 'arg', 'args', 'argument', 'arguments', 'params', 'value', 'val', 'v'],
  output: [
    'output',
    'result',
    'response',
    'answer',
    'reply',
    'returned',
    'ret',
    'returnvalue',
    'retval',
    'resp',
    'res',
  ],
  outcome: [
    'outcome',
    'status',
    'ok',
    'success',
    'succeeded',
    'swapped',
    'exchanged',
    'applied',
    'matched',
    'acquired',
  ],
  error: ['error', 'err', 'exception', 'errormessage', 'errmsg'],
  member: ['member', 'node', 'server', 'endpoint'],
  rev: ['rev', 'revision'],
  mod: ['mod', 'modrevision'],
} as const;

type CasRole = 'from' | 'to' | 'swapped';
export type FieldRole = keyof typeof commonNames | TimeName['role'] | 'type' | 'found' | CasRole;

const callWords = [
  'call',
  'called',
  'start',
  'started',
  'begin',
  'began',
  'invoke',
  'invoked',
  'invocation',
  'request',
  'requested',
  'sent',
  'issued',
  'submitted',
  'entered',
];
const returnWords = [
  'return',
  'end',
  'ended',
  'finish',
  'finished',
  'complete',
  'completed',
  'completion',
  'stop',
  'stopped',
  'done',
  'received',
  'acked',
  'ret',
  'returned',
  'response',
  'resp',
  'responded',
  'reply',
];
const durationWords = ['duration', 'elapsed', 'latency', 'took', 'rtt'];
/** Unit suffixes of field names, with the number of nanoseconds in each unit. */
const unitSuffixes: readonly (readonly [RegExp, number])[] = [
  [/(?:nanoseconds|nanosecond|nanos|nsec|ns)$/, 1],
  [/(?:microseconds|microsecond|micros|usec|us)$/, 1e3],
  [/(?:milliseconds|millisecond|millis|msec|ms)$/, 1e6],
  [/(?:seconds|second|secs|sec)$/, 1e9],
];
const TIME_WORDS = /(?:timestamp|datetime|time|clock|unix|epoch|monotonic|mono|wall|ts|at|t)$/;
const FIRST_TIME_WORDS = /^(?:timestamp|monotonic|mono|wall|time|ts|op|t)(?=.)/;

export interface TimeName {
  readonly role: 'call' | 'return' | 'duration' | 'time';
  /** Preference among matching names; lower is better. */
  readonly rank: number;
  /** The name without its `start` or `end` word, used to pair a start field with its end field. */
  readonly rest: string;
  /** Nanoseconds per unit; undefined if the name has no unit. */
  readonly unit: number | undefined;
}

/** Lowercases a field name, dropping separators and the dotted prefix of a nested field. */
export function normalizeFieldName(name: string): string {
  return name
    .slice(name.lastIndexOf('.') + 1)
    .toLowerCase()
    .replace(/[^a-z0-9]/g, '');
}

/** Parses a time field's name, such as `start_ns` or `endedAt`; undefined for other names. */
export function parseTimeFieldName(name: string): TimeName | undefined {
  const letters = normalizeFieldName(name);
  const suffix = unitSuffixes.find(([end]) => end.test(letters));
  let word = suffix === undefined ? letters : letters.replace(suffix[0], '');
  const unit = suffix?.[1];
  const parseWord = (candidate: string): TimeName | undefined => {
    for (const [role, words] of [
      ['call', callWords],
      ['return', returnWords],
      ['duration', durationWords],
    ] as const) {
      const rank = words.indexOf(candidate);
      if (rank !== -1) return { role, rank, rest: letters.replace(candidate, ''), unit };
    }
    return undefined;
  };
  for (;;) {
    const role = parseWord(word) ?? parseWord(word.replace(FIRST_TIME_WORDS, ''));
    if (role !== undefined) return role;
    if (word === '') return { role: 'time', rank: letters.length, rest: '', unit };
    const shorter = word.replace(TIME_WORDS, '');
    if (shorter === word) return undefined;
    word = shorter;
  }
}

/** Whether a field has one of the usual names for these roles, or for any if none is given. */
export function hasCommonName(name: string, ...roles: (keyof typeof commonNames)[]): boolean {
  const lists =
    roles.length > 0 ? roles.map((one) => commonNames[one]) : Object.values(commonNames);
  return lists.some((names: readonly string[]) => names.includes(normalizeFieldName(name)));
}

/** Matches metadata fields, which never hold a stored value. */
const METADATA_FIELD = new RegExp(
  '^(?:level|lvl|msg|message|logger|host|hostname|ip|port|region|zone|attempts?|retry|retries' +
    '|tries|seq|trace\\w*|span\\w*|run\\w*|test\\w*|comment|note|fault|reason|thread|\\w*id)$',
);
/** Whether a field is metadata or a time, rather than an input or output. */
export function isMetadataField(name: string): boolean {
  return METADATA_FIELD.test(normalizeFieldName(name)) || parseTimeFieldName(name) !== undefined;
}

const typesByWord: Readonly<Record<string, 'invoke' | 'ok' | 'fail' | 'info'>> = {
  invoke: 'invoke',
  invocation: 'invoke',
  call: 'invoke',
  start: 'invoke',
  begin: 'invoke',
  request: 'invoke',
  req: 'invoke',
  invoked: 'invoke',
  started: 'invoke',
  send: 'invoke',
  ok: 'ok',
  return: 'ok',
  end: 'ok',
  response: 'ok',
  resp: 'ok',
  complete: 'ok',
  done: 'ok',
  completed: 'ok',
  success: 'ok',
  succeeded: 'ok',
  finish: 'ok',
  finished: 'ok',
  returned: 'ok',
  reply: 'ok',
  recv: 'ok',
  acked: 'ok',
  acknowledged: 'ok',
  committed: 'ok',
  accepted: 'ok',
  applied: 'ok',
  fail: 'fail',
  // All words below count as indeterminate, since such a request may still have taken effect.
  info: 'info',
  unknown: 'info',
  timeout: 'info',
  timedout: 'info',
  error: 'info',
  failed: 'info',
  failure: 'info',
  indeterminate: 'info',
  maybe: 'info',
  crash: 'info',
  aborted: 'info',
  rejected: 'info',
  refused: 'info',
  denied: 'info',
  ambiguous: 'info',
  cancelled: 'info',
  canceled: 'info',
  lost: 'info',
  exception: 'info',
};

/** Maps a recorder's word for an event or outcome to the native type; undefined if unknown. */
export function eventTypeOf(word: unknown): 'invoke' | 'ok' | 'fail' | 'info' | undefined {
  if (typeof word !== 'string') return undefined;
  const letters = normalizeFieldName(word);
  return Object.hasOwn(typesByWord, letters) ? typesByWord[letters] : undefined;
}

const oldNames = ['from', 'old', 'oldvalue', 'expected', 'expect', 'before', 'current', 'arg1'];
const newNames = ['to', 'new', 'newvalue', 'desired', 'update', 'after', 'next', 'value', 'arg2'];

/** Returns the names of the two fields that hold a cas's old and new values, if present. */
export function casFieldNames(fields: Fields): readonly [string, string] | undefined {
  const actual = new Map(Object.keys(fields).map((name) => [normalizeFieldName(name), name]));
  const [from, to] = [oldNames, newNames].map((list) => list.find((name) => actual.has(name)));
  return from === undefined || to === undefined ? undefined : [actual.get(from)!, actual.get(to)!];
}

/** Returns `[from, to]` for a cas that has the two values in separate fields. */
export function casPairOf(fields: Fields): readonly [unknown, unknown] | undefined {
  const [from, to] = casFieldNames(fields) ?? [];
  return from === undefined ? undefined : [fields[from], fields[to!]];
}

/** Returns an operation's input, normalizing that of a cas to `[from, to]`. */
export function argumentOf(f: unknown, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return isCas(f) ? (casPairOf(value as Fields) ?? value) : value;
}

const nativeNames: ReadonlySet<string> = new Set([
  'id',
  'process',
  'type',
  'f',
  'key',
  'value',
  'time',
  'rev',
  'mod',
  'error',
  'member',
  'input',
  'output',
  'call',
  'return',
  'outcome',
  'index',
  'final?',
]);

/** Whether a record has only native field names, of either an event or a complete operation. */
export function hasNativeNames(fields: Fields): boolean {
  for (const name in fields) if (!nativeNames.has(name)) return false;
  const { type, input, output, value, call } = fields;
  if (type === undefined) return value === undefined;
  return input === undefined && output === undefined && call === undefined && isEventType(type);
}

function isEventType(type: unknown): boolean {
  return typeof type === 'string' && /^:?(?:invoke|ok|fail|info)$/.test(type);
}
