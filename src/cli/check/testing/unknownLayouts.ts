/** Writes one run in layouts whose field names are in no word list, at any depth of nesting. */

import fc from 'fast-check';
import { mulberry } from '../../../base/helpers/mulberry';
import type { HistoryLine } from './checkLines';

type Fields = Readonly<Record<string, unknown>>;

export interface RunStep {
  readonly op: 'get' | 'put' | 'cas';
  readonly key: string;
  readonly expected?: number;
  readonly value?: number;
  readonly result?: number | boolean | null;
  readonly isLost?: boolean;
}

export type Defect = 'none' | 'stale read' | 'lost write' | 'loses everything';

/** Returns a run on three keys, in which each step overlaps only its neighbours. */
export function runOf(seed: number, defect: Defect, layout: UnknownLayout): readonly RunStep[] {
  const next = mulberry(seed);
  const random = (): number => next() / 2 ** 32;
  const state = new Map<string, number>();
  const write = (key: string, value: number): unknown =>
    defect === 'loses everything' || state.set(key, value);
  const steps = Array.from({ length: layout.length }, (_, at): RunStep => {
    const [key, draw] = [`k${Math.floor(random() * 3)}`, random()];
    const value = 1 + (layout.repeatsValues ? Math.floor(random() * 4) : at);
    if (draw < 0.45) return { op: 'get', key, result: state.get(key) ?? null };
    if (draw < 0.5) return { op: 'put', key, value, isLost: true };
    const expected = draw < 0.65 ? (state.get(key) ?? 99) : 99;
    const isCas = layout.hasCas && draw < 0.75;
    if (!isCas || expected !== 99) write(key, value);
    return isCas
      ? { op: 'cas', key, expected, value, result: expected !== 99 }
      : { op: 'put', key, value };
  });
  const result = { none: 102, 'stale read': 101, 'lost write': null, 'loses everything': null };
  const pause: RunStep = { op: 'get', key: 'k1', result: state.get('k1') ?? null };
  const puts = [101, 102].flatMap((value): RunStep[] => [{ op: 'put', key: 'k0', value }, pause]);
  return [...steps, ...puts, { op: 'get', key: 'k0', result: result[defect] }];
}

const path = (...paths: readonly string[]) => fc.constantFrom(...paths);

export const unknownLayouts = fc.record({
  length: fc.constantFrom(6, 30),
  hasCas: fc.boolean(),
  repeatsValues: fc.boolean(),
  hasStrings: fc.boolean(),
  request: path('', 'input.', 'args.', 'ask.', 'input.body.'),
  response: path('', 'output.', 'result.', 'got.', 'response.body.'),
  isOperationNested: fc.boolean(),
  isKeyNested: fc.boolean(),
  key: path('key', 'shelf', 'name', 'docId'),
  value: path('value', 'payload', 'content.text'),
  answer: path('value', 'payload', 'saw', 'content.text'),
  cas: fc.constantFrom(['from', 'to'], ['expected', 'target'], ['guard', ''], ['b', 'a']),
  swapped: path('swapped', 'won'),
  missing: path('null', 'omitted', 'flag'),
  timeout: path('error', 'gaveUp'),
  echoesKey: fc.boolean(),
  noise: fc.subarray(['n', 'rack', 'term', 'requestId']),
  events: fc.constantFrom([], [], ['call', 'return'], ['BeginOp', 'EndOp'], ['>', '<']),
});

export type UnknownLayout = typeof unknownLayouts extends fc.Arbitrary<infer One> ? One : never;

/** Turns dotted names into nested objects. */
function nested(flat: Fields): Fields {
  const root: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(flat)) {
    const parts = name.split('.');
    let parent = root;
    for (const part of parts.slice(0, -1)) parent = (parent[part] ??= {}) as typeof root;
    if (value !== undefined) parent[parts.at(-1)!] = value;
  }
  return root;
}

function sidesOf(step: RunStep, layout: UnknownLayout): readonly [Fields, Fields] {
  const { request, response, cas, missing } = layout;
  const { op, key, result } = step;
  const shown = (value: unknown): unknown => (layout.hasStrings ? `v${String(value)}` : value);
  const absent = { null: null, flag: layout.hasStrings ? '' : 0 }[missing];
  const call = {
    [`${layout.isOperationNested ? request : ''}op`]: op,
    [(layout.isKeyNested ? request : '') + layout.key]: key,
    ...(op === 'put' && { [request + layout.value]: shown(step.value) }),
    ...(op === 'cas' && {
      [request + (cas[1] || layout.value)]: shown(step.value),
      [request + cas[0]]: shown(step.expected),
    }),
  };
  const end = {
    ...(layout.echoesKey && { [response + layout.key]: key }),
    ...(op === 'get' && { [response + layout.answer]: result === null ? absent : shown(result) }),
    ...(op === 'get' && missing === 'flag' && { [`${response}hit`]: result !== null }),
    ...(op === 'cas' && { [response + layout.swapped]: result }),
    ...(step.isLost && (layout.timeout === 'error' ? { error: 'timeout' } : { gaveUp: true })),
  };
  return [call, end];
}

export function rendered(steps: readonly RunStep[], layout: UnknownLayout): readonly HistoryLine[] {
  const records = steps.flatMap((step, n): readonly Fields[] => {
    const [call, end] = sidesOf(step, layout);
    const requestId = step.op === 'get' ? '' : `r-${n}`;
    const noise: Fields = { n, rack: `r${n % 2}`, term: 1 + (n >> 3), requestId };
    const common = {
      client: n % 3,
      ...Object.fromEntries(layout.noise.map((name) => [name, noise[name]])),
    };
    if (layout.events.length === 0)
      return [{ ...common, ...call, ...end, start: 10 * n, end: 10 * n + 15 }];
    return [call, end].map((side, i) => {
      return { ...common, step: layout.events[i], ...side, ts: 10 * n + 15 * i };
    });
  });
  return records.sort((a, b) => Number(a['ts'] ?? 0) - Number(b['ts'] ?? 0)).map(nested);
}
