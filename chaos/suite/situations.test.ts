import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { situations } from '.';
import { readPlan } from '../plans/format/planFile';
import { PLANS_FOLDER } from '../runners/savedPlans';
import { ownTests, plantedDefects } from './testing/plantedDefects';
import { releasedBugs } from './testing/releasedBugs';

it('every situation has a defect on which it is seen to fail', () => {
  const names = Object.keys({ ...plantedDefects, ...releasedBugs, ...ownTests });
  expect(names.sort()).toEqual(situations.map(({ name }) => name).sort());
  for (const [name, file] of Object.entries(ownTests))
    expect(readFileSync(join(__dirname, file), 'utf8')).toContain(name);
});

const planFiles = readdirSync(PLANS_FOLDER, { recursive: true, encoding: 'utf8' }).filter((name) =>
  name.endsWith('.json'),
);

it.each(planFiles)('%s is a valid plan, with no placeholder left', (file) => {
  const { steps } = readPlan(join(PLANS_FOLDER, file));
  expect(JSON.stringify(steps)).not.toMatch(/\{i\}|[^:]\{\}/);
});
