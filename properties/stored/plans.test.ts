import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { readProgress } from '../../chaos/api/sweep/progressFile';
import { parsePlan, readPlan } from '../../chaos/plans/format/planFile';
import { simulate } from '../../src/simulator';
import { loadFailure } from '../../src/simulator/sweep/failure';
import { storedBy } from './testing/versions';

it('the saved situation of bbba896a opens as a plan, with its blocks expanded', () => {
  const { steps } = readPlan(storedBy('bbba896a', 'situation.json'));
  expect(steps.filter(({ f }) => f === 'range')).toHaveLength(15);
  expect(steps).toContainEqual({ f: 'force', members: [2] });
  expect(steps.at(-1)).toEqual({ f: 'until', key: 'leased', isGone: true });
});

it('the accepted plan of 519b2a73 keeps its trigger and its harm', () => {
  const { shows } = parsePlan(readFileSync(storedBy('519b2a73', 'accepted-plan.json'), 'utf8'));
  expect(shows?.category).toBe('data');
  expect(shows?.trigger).toContain('snapshot before power');
});

it.each([
  ['704baa3e', 10],
  ['906cbd41', 8],
  ['026c7f35', 6],
])('the accepted plans of %s open, with their signatures', (version, count) => {
  const folder = storedBy(version, 'known.plans');
  const plans = readdirSync(folder).map((name) =>
    parsePlan(readFileSync(join(folder, name), 'utf8')),
  );
  expect(plans.filter(({ shows }) => shows?.signature)).toHaveLength(count);
});

it('the shrunk plan of 906cbd41 keeps its trigger and its crash', () => {
  const { shows } = parsePlan(readFileSync(storedBy('906cbd41', 'plan.json'), 'utf8'));
  expect(shows).toMatchObject({ isMinimal: true, crash: { function: 'txn.put' } });
  expect(shows?.trigger).toContain('put with ignoreLease');
});

it('the progress of a crash sweep of b4f08cf8 opens', () => {
  const passes = readProgress(storedBy('b4f08cf8', 'sweep.json'));
  expect([...passes]).toContainEqual(['kill:sync:log:write', 2]);
});

it('the plans of e1998b09 keep their comparison and their past', () => {
  expect(readPlan(storedBy('e1998b09', 'closing.json')).steps[1]).toEqual({ f: 'compare' });
  expect(readPlan(storedBy('e1998b09', 'past.json')).cluster.ledger?.hasPast).toBe(true);
});

it('the basic situation of 7ae3b7fe keeps its condition and its optional requests', () => {
  const { steps } = readPlan(storedBy('7ae3b7fe', 'basic.json'));
  expect(steps.slice(0, 2)).toMatchObject([{ tests: 'several members' }, { isOptional: true }]);
});

it('the simulated failure of 629ece8c keeps its requests and its watcher, and runs', () => {
  const { plan } = loadFailure(storedBy('629ece8c', 'replay.json'));
  expect([plan.requests?.length, plan.watchers?.length]).toEqual([4, 1]);
  expect(plan.skipped).toContain('healing');
  expect(simulate(plan).violation).toBeUndefined();
});

it('the plan of 064ccfe4 keeps its aged cluster, its traffic and its silence', () => {
  const { cluster, steps } = readPlan(storedBy('064ccfe4', 'plan-traffic.json'));
  expect(cluster.aged).toBe(true);
  expect(steps).toMatchObject([
    { kinds: ['lists', 'leases'], clients: 3 },
    { of: ['snapshot', 'request'], chores: [{ f: 'defragment', atMs: 164 }] },
    { f: 'kill' },
    { isUnderLoad: true, first: 'writes' },
  ]);
});
