import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { readProgress } from '../../chaos/api/sweep/progressFile';
import { parsePlan, readPlan } from '../../chaos/plans/format/planFile';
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

it('the ten accepted plans of 704baa3e open, with their signatures', () => {
  const folder = storedBy('704baa3e', 'known.plans');
  const plans = readdirSync(folder).map((name) =>
    parsePlan(readFileSync(join(folder, name), 'utf8')),
  );
  expect(plans.filter(({ shows }) => shows?.signature)).toHaveLength(10);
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
