/** A finding claims only what its counterexample proves. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { readHistory, type Operation } from '../../../src/history';
import { findingKinds } from '../../findingKinds';
import { judge } from '../../judge/judge';
import { ruleInputOf } from '../subject';
import { describeWatch } from '../watchLines';
import { findFutureReads } from './wrongReads';
import { attemptsOf } from './observations';
import { selfContained } from './investigate';
import { ValueProofs } from './valueProofs';

it.each([
  ['overwritten-not-missing', ['wrongRevisions']],
  ['future-revision', ['futureRevision']],
  ['declined-compaction', []],
])('the history %s has the findings %j', (name, kinds) => {
  const history = readHistory(readFileSync(join(__dirname, 'testing', `${name}.jsonl`), 'utf8'));
  const causes = judge(history).rules.filter(({ violation, follows }) => violation && !follows);
  expect(causes.map(({ violation }) => violation!.kind?.kind)).toEqual(kinds);
});

function subjectOf(...rows: [f: string, value: string | null, call: number, end: number][]) {
  const operations = rows.map(([f, value, call, end], id) => {
    const data = f === 'read' ? { output: value } : { input: value ?? undefined };
    const outcome = end === Infinity ? 'info' : 'ok';
    return { id, process: id, f, key: 'k', ...data, call, return: end, outcome } as Operation;
  });
  return ruleInputOf({ meta: {}, faults: [], operations });
}

it.each<[string, boolean, ...Parameters<typeof subjectOf>]>([
  ['a read returns an earlier value', true, ['write', 'old', 1, 2], ['read', 'old', 7, 8]],
  ['a read finds no key', true, ['read', null, 7, 8]],
  ['a concurrent write may have won', false, ['write', 'old', 1, 5], ['read', 'old', 7, 8]],
  ['a deletion is still open', false, ['delete', null, 1, Infinity], ['read', null, 7, 8]],
  ['the read overlaps the write', false, ['read', null, 5, 8]],
  ['a later read returns it', false, ['read', null, 7, 8], ['read', 'new', 9, 10]],
])('if %s, that a write is gone is proven: %s', (_, isProven, ...others) => {
  const subject = subjectOf(['write', 'new', 4, 6], ...others);
  const [write] = attemptsOf(subject.operations[0]!);
  expect(new ValueProofs(subject).proofOf(write) !== undefined).toBe(isProven);
});

describe('one read that misses a write', () => {
  const { operations } = subjectOf(
    ['write', 'old', 1, 2],
    ['read', 'old', 3, 4],
    ['write', 'new', 5, 6],
    ['read', 'old', 7, 8],
  );
  const isProven = (changes: Record<number, object>, more = {}) => {
    const changed = operations.map((one, i) => ({ ...one, mod: 2, ...changes[i] }));
    const subject = { ...ruleInputOf({ meta: {}, faults: [], operations: changed }), ...more };
    return new ValueProofs(subject).proofOf(attemptsOf(changed[2]!)[0]) !== undefined;
  };

  it('proves a loss only while the revisions of the store are sound', () => {
    expect([isProven({}), isProven({ 3: { mod: 9 } })]).toEqual([true, false]);
  });

  it('proves a loss in spite of wrong revisions if it is the final read', () => {
    expect(isProven({ 3: { mod: 9 } }, { facts: { firstFinalProcess: 3 } })).toBe(true);
  });

  it.each([
    [2, false],
    [3, true],
  ])('at revision %i of one member of three proves a loss at the end: %s', (rev, expected) => {
    const members = { 0: { member: 'm1' }, 1: { member: 'm1' }, 2: { member: 'm2', rev: 3 } };
    const facts = { firstFinalProcess: 3 };
    expect(isProven({ ...members, 3: { member: 'm3', rev } }, { facts })).toBe(expected);
  });

  it('proves no loss if its value comes from a rejected write, which may have been late', () => {
    expect(isProven({ 0: { outcome: 'fail' } })).toBe(false);
  });

  it('proves no loss if a watch that began afterwards delivered the write', () => {
    const responses = [{ rev: 3, events: [{ type: 'put', key: 'k', value: 'new', rev: 3 }] }];
    expect(isProven({}, { watches: [{ name: 'w', call: 9, responses }] })).toBe(false);
  });
});

describe('a counterexample that is checked alone', () => {
  const subject = subjectOf(...Array.from({ length: 50 }, (_, i) => ['read', null, i, i] as never));
  const culprit = subject.operations[30]!;
  const proof = { kind: findingKinds.stale, message: '', operations: [culprit], culprit };

  it('gets the operations that it needs, and no others', () => {
    const hasAll = ({ operations }: typeof subject) =>
      [3, 30, 41].every((id) => operations.some((one) => one.id === id));
    const { operations, lines } = selfContained(proof, subject, hasAll);
    expect([operations.map(({ id }) => id), lines]).toEqual([[3, 30, 41], undefined]);
  });

  it('says so if it needs most of its history', () => {
    const { lines } = selfContained(proof, subject, ({ operations }) => operations.length > 40);
    expect(lines).toEqual([expect.stringContaining('the rest of the history')]);
  });
});

it('the counterexample of a repeated event shows its first delivery, however long ago', () => {
  const responses = [2, 3, 4, 5, 6, 7, 8, 9, 10, 3].map((rev) => {
    return { rev, events: [{ type: 'put', key: 'k', value: 'v', rev } as const] };
  });
  const lines = describeWatch({ name: 'w', request: { key: 'k' }, responses });
  expect(lines.filter((line) => line.endsWith(' at 3'))).toHaveLength(2);
});

it.each([
  [false, 'futureRevision'],
  [true, undefined],
])('a lower revision in a later read (serializable: %s) proves %s', (serializable, kind) => {
  const operations = [{ revision: 9 }, { serializable }].map((input, id) => {
    const times = { call: 2 * id, return: 2 * id + 1 };
    return {
      id,
      process: id,
      f: 'range',
      key: 'k',
      input,
      ...times,
      outcome: 'ok',
      rev: 9 - id,
    } as Operation;
  });
  const defect = findFutureReads(ruleInputOf({ meta: {}, faults: [], operations }));
  expect(defect?.proof.kind.kind).toBe(kind);
});
