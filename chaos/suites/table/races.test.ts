/** A row that passes alone is not blamed for what it has met beside other rows. */
import { rowsOf } from './profiles';
import { Races } from './races';
import type { Entry, Outcome } from './validation';

const row = rowsOf('etcd').find(({ isConcurrent, isSlow }) => !isConcurrent && !isSlow)!;
const works: Outcome = { result: 'works' };

function failure(wasOverlapped: boolean): Outcome {
  const wire = { calls: [], prefix: '' };
  const how = 'it returns another value';
  return { result: 'wrong', how, wire, ...(wasOverlapped && { wasOverlapped }) };
}

/** Returns the findings about races, after the failed row has had these results alone. */
async function racesAfter(failed: Entry, alone: readonly Outcome[]) {
  const races = new Races();
  const queue = [...alone];
  await races.tryNext([failed], () => Promise.resolve(queue.shift()));
  return races.incidentsBeside([]).map(({ finding }) => finding);
}

it('a failure that four runs alone do not show is a race', async () => {
  const [finding, ...others] = await racesAfter([row, failure(true)], [works, works, works, works]);
  expect(finding!.title).toMatch(/^A race/);
  expect(finding!.observed).toContain(row.title);
  expect(others).toEqual([]);
});

it('a failure that recurs in the last run alone belongs to its row', async () => {
  const alone = [works, works, works, failure(false)];
  expect(await racesAfter([row, failure(true)], alone)).toEqual([]);
});

it('a row that could not run alone is not cleared', async () => {
  expect(await racesAfter([row, failure(true)], [works])).toEqual([]);
});

it('a row that has failed alone does not run again', async () => {
  const runAlone = jest.fn();
  expect(await new Races().tryNext([[row, failure(false)]], runAlone)).toBe(false);
  expect(runAlone).not.toHaveBeenCalled();
});
