/** Each basic situation names the defect that it is about, and no other. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { basicSituations } from '../../run/catalogue';
import { soloClusters, type SoloDefects } from '../searches/requests/testing/soloCluster';
import { runSituation } from './situationRun';

const directory = mkdtempSync(join(tmpdir(), 'crucible-basics-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

it.each<readonly [string, SoloDefects, string]>([
  ['data-after-a-kill', {}, 'ok'],
  ['data-after-a-kill', { losesDataOnRestart: true }, 'restart'],
  ['data-after-a-kill', { returnsEmptyRanges: true }, 'skipped'],
  ['data-after-a-compaction', { losesDataOnRestart: true }, 'ok'],
  ['data-after-a-compaction', { losesDataInCompaction: true }, 'compact'],
  ['racing-creations', {}, 'ok'],
  ['racing-creations', { comparesEarly: true }, 'concurrency'],
])('%s on a store with %j gives %s', async (name, defects, expected) => {
  const test = { ...basicSituations.find((one) => one.name === name)!, needs: [] };
  const options = { makeCluster: soloClusters(defects), directory, seed: '' };
  const { failures, judgement } = await runSituation(test, 1, options);
  expect(failures[0]?.finding.breaks ?? judgement.verdict).toBe(expected);
});
