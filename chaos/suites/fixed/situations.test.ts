import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { findingKinds } from '../../../models';
import { symptomNamed } from '../../plans/format/symptoms';
import { situations } from '.';
import { readPlan, SAVED_FOLDER } from '../../plans/format/planFile';
import { ownTests, plantedDefects } from './testing/plantedDefects';
import { releasedBugs } from './testing/releasedBugs';

it('every situation has a defect on which it is seen to fail', () => {
  const names = Object.keys({ ...plantedDefects, ...releasedBugs, ...ownTests });
  expect(names.sort()).toEqual(situations.map(({ name }) => name).sort());
  for (const [name, file] of Object.entries(ownTests))
    expect(readFileSync(join(__dirname, file), 'utf8')).toContain(name);
});

const planFiles = readdirSync(SAVED_FOLDER, { recursive: true, encoding: 'utf8' }).filter((name) =>
  name.endsWith('.json'),
);

it.each(planFiles)('%s is a valid plan, with no placeholder left', (file) => {
  const { steps } = readPlan(join(SAVED_FOLDER, file));
  expect(JSON.stringify(steps)).not.toMatch(/\{i\}|[^:]\{\}/);
});

it.each(planFiles)('%s names its symptoms by their ids, and not by earlier names', (file) => {
  const { situation } = JSON.parse(readFileSync(join(SAVED_FOLDER, file), 'utf8')) as {
    situation?: { symptoms?: object };
  };
  const names = Object.keys(situation?.symptoms ?? {}).filter((name) => !(name in findingKinds));
  expect(names.map((name) => symptomNamed(name) ?? name)).toEqual(names);
});
