/** Tests that a breadth-first search shrinks last, the worst first, and loses no failure. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { findingKinds } from '../../../models';
import { op } from '../../../src/history';
import { kinds } from '../format/kinds';
import type { Plan } from '../format/plan';
import type { RunOptions } from '../execute/executor';
import { findingOfDefect } from './results';
import { Search } from './search';
import { stubExecutor } from './testing';

const directory = mkdtempSync(join(tmpdir(), 'crucible-backlog-'));
afterAll(() => rmSync(directory, { recursive: true }));

const small = stubExecutor(({ f }) => (f === 'range' ? 'small' : undefined), {
  kind: kinds.wrongResponse,
});
const severe = stubExecutor(({ f }) => (f === 'delete' ? 'severe' : undefined), {
  kind: findingKinds.lost,
});
const executor = {
  run: (plan: Plan, options: RunOptions) =>
    (plan.steps.some(({ f }) => f === 'delete') ? severe : small).run(plan, options),
};

/** The first case has a small difference, and the fifth a severe defect. */
function searchWith(mayShrink: (hasDoneSlice: boolean) => boolean, signal: AbortSignal): Search {
  const puts = [op.put('a', '1'), op.put('b', '1')];
  const last = (number: number) => (number === 5 ? op.delete('a') : op.range('a'));
  return new Search({
    findingOf: findingOfDefect,
    executor,
    choose: (number) => ({ plan: { cluster: { members: 1 }, steps: [...puts, last(number)] } }),
    cases: 30,
    sizes: [1],
    turn: { mayShrink, shrinkMsLeft: () => 60_000, isContested: () => false },
    directory,
    signal,
  });
}

const defectsOf = ({ defects }: Search) =>
  defects.map(({ failure, plan }) => [failure.symptom, plan.steps.length]);

it('no failure is shrunk before the first slice is done, and then the worst is first', async () => {
  let before: object | undefined;
  const search: Search = searchWith((hasDoneSlice) => {
    if (hasDoneSlice) before ??= { ...search.totals };
    return hasDoneSlice;
  }, new AbortController().signal);
  await search.run();
  expect(before).toMatchObject({ cases: 20, attempts: 0 });
  expect(defectsOf(search)).toEqual([
    ['rule:severe', 1],
    ['rule:small', 1],
  ]);
  expect(search.totals.cases).toBe(30);
});

it('failures that never get their turn are reported as they are', async () => {
  const stop = new AbortController();
  const search = searchWith((hasDoneSlice) => (hasDoneSlice && stop.abort(), false), stop.signal);
  await search.run();
  expect(defectsOf(search)).toEqual([
    ['rule:severe', 3],
    ['rule:small', 3],
  ]);
  expect(search.defects.map(({ plan }) => plan.isUnfinished)).toEqual([true, true]);
});
