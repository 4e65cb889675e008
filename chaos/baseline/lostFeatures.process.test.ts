/** Tests what a survey proves about a feature, on a store that serves its sample or hangs on it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { survey } from '../plans/draw/survey';
import { soloClusters } from '../searches/requests/testing/soloCluster';
import { runTest } from '../stage';
import { featureResult } from './lostFeatures';

const directory = mkdtempSync(join(tmpdir(), 'crucible-survey-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

it.each([
  ['serves', {}, 'ok'],
  ['never answers', { writesMax: 0 }, 'unknown'],
])('judges the leases of a store that %s a grant', async (_, defects, verdict) => {
  const run = await runTest(
    { name: 'survey', promise: 'It starts', needs: [], seconds: 1, run: survey },
    {
      makeCluster: soloClusters(defects),
      directory,
      seed: '',
      signal: new AbortController().signal,
    },
  );
  if (run.stop) throw run.stop.error;
  expect(featureResult(run.result, 'leases').verdict).toBe(verdict);
});
