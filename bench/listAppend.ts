/**
 * Measures the check of list-append histories, without reading a file: 10 clients, 32 appends per
 * key, and 1% of the transactions without a response.
 *
 *   npm run bench -- listAppend
 *
 * Prints one JSON line per history, with the median CPU time of three checks. Each size has a
 * correct history and one with a stale read.
 */

import { checkLinearizable, listAppend } from '../models';
import { mulberry } from '../src/base/helpers/mulberry';
import type { Operation } from '../src/history';
import { cpuMsOf, loadAverages, median, printJson } from './measure';

const CLIENTS = 10;
const ACTIVE_KEYS = 10;
const APPENDS_PER_KEY = 32;
const ROUNDS = 3;

/** Transaction `id` takes effect at time `id`, and overlaps those of the other clients. */
function history(length: number): readonly Operation[] {
  const next = mulberry(1);
  const lists = Array.from({ length: ACTIVE_KEYS }, (_, key) => ({
    key,
    elements: [] as number[],
  }));
  const step = (): readonly [string, number, unknown] => {
    const list = lists[next() % ACTIVE_KEYS]!;
    if (list.elements.length === APPENDS_PER_KEY)
      [list.key, list.elements] = [list.key + ACTIVE_KEYS, []];
    if (next() % 2 === 0) return ['r', list.key, list.elements];
    list.elements = [...list.elements, list.elements.length + 1];
    return ['append', list.key, list.elements.length];
  };
  return Array.from({ length }, (_, id): Operation => {
    const output = Array.from({ length: 1 + (next() % 4) }, step);
    const input = output.map(([f, key, value]) => [f, key, f === 'r' ? null : value]);
    const isAnswered = next() % 100 !== 0;
    return {
      id,
      process: id % CLIENTS,
      f: 'txn',
      key: undefined,
      input,
      output: isAnswered ? output : undefined,
      call: id - (next() % (CLIENTS / 2)),
      return: isAnswered ? id + (next() % (CLIENTS / 2)) : Infinity,
      outcome: isAnswered ? 'ok' : 'info',
    };
  });
}

function withStaleRead(operations: readonly Operation[]): readonly Operation[] {
  const at = operations.findLastIndex(({ outcome }) => outcome === 'ok');
  const read = { input: [['r', 0, null]], output: [['r', 0, []]] };
  return [...operations, { ...operations[at]!, id: operations.length, process: CLIENTS, ...read }];
}

for (const transactions of [100_000, 1_000_000]) {
  const correct = history(transactions);
  for (const operations of [correct, withStaleRead(correct)]) {
    let verdict = '';
    const check = (): unknown => ({ verdict } = checkLinearizable(operations, listAppend()));
    const cpuMs = Math.round(median(Array.from({ length: ROUNDS }, () => cpuMsOf(check))));
    printJson({ transactions, verdict, cpuMs, load: loadAverages() });
  }
}
