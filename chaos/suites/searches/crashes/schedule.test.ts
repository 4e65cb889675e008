import type { ActivityName } from '../../../plans/format/ledgerSteps';
import { Random } from '../../../time/random';
import { attemptNamed, nameOfAttempt, stateOf, type Attempt } from '../../../plans/ledger/points';
import { Schedule } from './schedule';

const methods = ['kill', 'power', 'hold', 'error', 'random', 'twice'] as const;
const WAL = 'sync:wal/N.wal:write';
const pointsByActivity: Partial<Record<ActivityName, readonly string[]>> = {
  writes: [WAL, 'write-header:db:sync'],
  defragmentation: [WAL, 'rename:db:sync'],
  'catch-up': [WAL, 'create:snap/N.db:none'],
};

const unsyncedByActivity: Partial<Record<ActivityName, Record<string, number>>> = {
  writes: { 'append:small': 2, 'append:large': 99 },
  'catch-up': { 'append:small': 3, 'create:new': 1, 'rename:db': 1 },
};
const recovery = Array.from({ length: 14 }, (_, i) => `sync:file${i}:none`);

/** Runs a sweep in which `isReached` decides on each point. */
function sweep(
  attempts: number,
  isReached: (plan: Attempt) => boolean = () => true,
  first: ActivityName[] = [],
) {
  const names = [...Object.keys(pointsByActivity), 'backup'] as ActivityName[];
  const schedule = new Schedule(
    { activities: names, methods, first, model: 'journal' },
    new Random('schedule'),
  );
  const plans: Attempt[] = [];
  while (plans.length < attempts) {
    const activity = schedule.nextTrace();
    if (activity !== undefined) {
      const points = new Map(pointsByActivity[activity]?.map((point) => [point, 1]));
      const rejection = activity === 'backup' ? 'not implemented' : undefined;
      const journal = new Map(Object.entries(unsyncedByActivity[activity] ?? {}));
      const unsynced = { journal, posix: journal };
      schedule.addTrace(activity, { durationMs: 100, points, unsynced, rejection });
      continue;
    }
    const { attempt: plan, done } = schedule.next();
    plans.push(plan);
    done({ ...(isReached(plan) && { injected: plan }), recovery });
  }
  return { schedule, plans };
}

it('a long sweep visits every point with every fault, and every point of each recovery', () => {
  const { schedule, plans } = sweep(600);
  // A slow activity leaves out the point that it shares with plain writes.
  expect(schedule.coverage()).toEqual({
    points: 5,
    visited: 20 + 3 * recovery.length,
    missed: 0,
    untried: 0,
  });
  const names = plans.map(nameOfAttempt);
  expect(names).toContain('defragmentation:error:rename:db:sync');
  expect(names).toContain('catch-up:kill');
  expect(plans.some(({ second }) => second?.f === 'power')).toBe(true);
  expect([...schedule.rejected.keys()]).toEqual(['backup']);
  expect(plans.filter(({ activity }) => activity === 'backup')).toEqual([]);
});

it('a point that does not come is counted as missed, never as visited', () => {
  const { schedule } = sweep(600, ({ first }) => first.point !== 'rename:db:sync');
  expect(schedule.coverage(methods.slice(0, 4))).toEqual({
    points: 5,
    visited: 16,
    missed: 4,
    untried: 0,
  });
});

it('a short sweep says how much it has left', () => {
  const { visited, untried } = sweep(4).schedule.coverage();
  expect(visited).toBeGreaterThan(0);
  expect(untried).toBeGreaterThan(0);
});

it('power failures visit renames, new files, large writes and small ones, in that order', () => {
  const { schedule, plans } = sweep(100);
  const labels = plans.flatMap(({ first }) => stateOf(first)?.losses[0]!.label ?? []);
  expect([...new Set(labels)]).toEqual(['rename:db', 'create:new', 'append:large', 'append:small']);
  expect(schedule.describeRisks()).toContain('1 of 1 other unsynced changes');
  expect(sweep(2).schedule.describeRisks().slice(0, 2)).toEqual([
    '1 of 1 unsynced renames',
    '0 of 1 unsynced new files',
  ]);
});

it('the name of every plan leads back to it', () => {
  for (const plan of sweep(100).plans) expect(attemptNamed(nameOfAttempt(plan))).toEqual(plan);
});

it.each([
  '',
  'writes',
  'nap:kill',
  'writes:melt',
  'writes:hold',
  'writes:kill:sync',
  'toString:kill',
  'writes:kill@none',
  'writes:power@append:log=3-2',
])('the name "%s" is rejected', (name) => expect(attemptNamed(name)).toBeUndefined());

it('an activity whose file calls have changed gets most of the first attempts', () => {
  const countOf = (first: ActivityName[]) =>
    sweep(12, undefined, first).plans.filter(({ activity }) => activity === 'catch-up').length;
  expect(countOf([])).toBeLessThan(5);
  expect(countOf(['catch-up'])).toBeGreaterThan(6);
});
