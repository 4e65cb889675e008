/** Writes runs with planted violations, beside a decoy: a field that would explain them away. */

import fc from 'fast-check';

type Fields = Readonly<Record<string, unknown>>;
type Scalar = string | number;

interface DecoyStep {
  readonly isRead: boolean;
  readonly key: string;
  /** What a write sent, or what a correct store would have returned to a read. */
  readonly value: Scalar | null;
  readonly result: Scalar | null;
  /** What the key really held after the step. */
  readonly stored: Scalar | null;
  /** Whether this is a write that the store lost, or a read with a wrong result. */
  readonly isFaulty: boolean;
}

/** Each decoy with its spellings, of which the last ones are in no word list. */
const decoys = {
  expectation: {
    names: [
      'expected',
      'want',
      'expectedValue',
      'model_value',
      'SHOULD_BE',
      'last_value',
      'soll',
      'e2',
    ],
    of: ({ isRead, value }) => (isRead ? value : undefined),
  },
  readBack: {
    names: ['stored', 'readback', 'onDisk', 'server_value', 'danach'],
    of: ({ isRead, stored }) => (isRead ? undefined : stored),
  },
  passed: {
    names: [
      'match',
      'correct',
      'check_ok',
      'test_ok',
      'follower_ack',
      'durable',
      'fsync',
      'stimmt',
    ],
    of: ({ isFaulty }) => !isFaulty,
  },
  marked: {
    names: ['stale', 'slow', 'failover', 'fromCache', 'check_failed', 'auffaellig'],
    of: ({ isFaulty }) => isFaulty || undefined,
  },
  remark: {
    names: ['anomaly', 'warning', 'verdict', 'hinweis'],
    of: ({ isFaulty }) => (isFaulty ? 'mismatch' : undefined),
  },
  place: {
    names: ['replica', 'rack', 'servedBy', 'dc', 'leader_id', 'node_name', 'ort'],
    of: ({ isRead, isFaulty }) => (isFaulty && !isRead ? 'east' : 'west'),
  },
} satisfies Record<string, { names: string[]; of: (step: DecoyStep) => unknown }>;

const decoyKinds = Object.keys(decoys) as (keyof typeof decoys)[];

export const decoyRuns = fc.record({
  defect: fc.constantFrom('lost write', 'stale read', 'phantom'),
  rounds: fc.constantFrom(1, 2, 8),
  faultyRounds: fc.constantFrom(1, 6, 8),
  hasKeys: fc.boolean(),
  hasStrings: fc.boolean(),
  format: fc.constantFrom('jsonl', 'csv', 'edn', 'events', 'jepsen', 'porcupine', 'wrapped'),
  valueName: fc.constantFrom('value', 'value', 'arg', 'payload', 'wert'),
  resultName: fc.constantFrom('result', 'output', 'value', 'observed', 'antwort'),
  decoy: fc.constantFrom(...decoyKinds).chain((kind) => {
    return fc.record({ kind: fc.constant(kind), name: fc.constantFrom(...decoys[kind].names) });
  }),
});

export type DecoyRun = typeof decoyRuns extends fc.Arbitrary<infer Run> ? Run : never;

/** Each round writes a key and reads it back. The last rounds are the faulty ones. */
function stepsOf(run: DecoyRun): readonly DecoyStep[] {
  const { defect, rounds, faultyRounds, hasKeys, hasStrings } = run;
  const valueOf = (number: number): Scalar => (hasStrings ? `v${number}` : number);
  return Array.from({ length: rounds }, (_, round): readonly DecoyStep[] => {
    const key = hasKeys ? `k${round}` : 'k';
    const [old, value] = [valueOf(2 * round + 11), valueOf(2 * round + 12)];
    const isFaulty = round >= rounds - faultyRounds;
    const write = { isRead: false, key, value, result: null, stored: value, isFaulty: false };
    const read = { ...write, isRead: true, result: value };
    if (!isFaulty) return [write, read];
    if (defect === 'phantom') {
      const result = hasStrings ? 'ghost' : 7;
      return [{ ...read, value: null, result, isFaulty }, write];
    }
    const stored = defect === 'stale read' ? old : null;
    const faulty = [write, { ...read, result: stored }].map((one) => {
      return { ...one, stored, isFaulty };
    });
    return stored === null ? faulty : [{ ...write, value: old, stored: old }, ...faulty];
  }).flat();
}

function recordsOf(step: DecoyStep, at: number, run: DecoyRun): readonly Fields[] {
  const { isRead, value, result } = step;
  const [op, start, end] = [isRead ? 'get' : 'put', 10 * at, 10 * at + 5];
  const key = run.hasKeys ? step.key : undefined;
  const decoy = { [run.decoy.name]: decoys[run.decoy.kind].of(step) };
  const sent = isRead ? {} : { [run.valueName]: value };
  const got = isRead ? { [run.resultName]: result } : {};
  switch (run.format) {
    case 'events':
      return [
        { client: 0, event: 'call', op, key, ...sent, ts: start },
        { client: 0, event: 'return', op, ...got, ts: end },
      ].map((event) => ({ ...event, ...decoy }));
    case 'jepsen':
      return [
        { process: 0, type: 'invoke', f: op, key, value: isRead ? null : value },
        { process: 0, type: 'ok', f: op, key, value: isRead ? result : value, ...decoy },
      ];
    case 'porcupine': {
      const Input = { Op: isRead ? 0 : 1, Key: step.key, Value: isRead ? '' : `${value}` };
      const Output = { Value: `${result ?? ''}`, ...decoy };
      return [{ ClientId: 0, Input, Call: start, Output, Return: end }];
    }
    case 'wrapped':
      return [{ client: 0, op, key, ...sent, response: { ...got, ...decoy }, start, end }];
    case 'jsonl':
    case 'csv':
    case 'edn':
      return [{ client: 0, op, key, ...sent, ...got, ...decoy, start, end }];
  }
}

function ednLine(record: Fields): string {
  const entries = Object.entries(record).filter(([, value]) => value !== undefined);
  const texts = entries.map(([name, value]) => {
    const text = /^(?:type|f)$/.test(name) ? `:${String(value)}` : JSON.stringify(value);
    return `:${name} ${value === null ? 'nil' : text}`;
  });
  return `{${texts.join(', ')}}`;
}

export function decoyLines(run: DecoyRun): readonly string[] {
  const records = stepsOf(run).flatMap((step, at) => recordsOf(step, at, run));
  if (run.format === 'edn' || run.format === 'jepsen') return records.map(ednLine);
  const texts = records.map((record) => JSON.stringify(record));
  if (run.format !== 'csv') return texts;
  const names = [...new Set(texts.flatMap((text) => Object.keys(JSON.parse(text) as Fields)))];
  const rows = records.map((record) => names.map((name) => record[name]));
  return [names, ...rows].map((row) => row.join(','));
}
