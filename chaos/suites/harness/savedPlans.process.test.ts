import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { candidateIssues } from '../../../reports/defects/upstream';
import type { KeyValue } from '../../../src/api';
import { op } from '../../../src/history';
import { SAVED_FOLDER } from '../../plans/format/planFile';
import { stubCluster } from '../../stage/testing';
import { FaultyStore } from '../../testing/faultyStores/faultyStore';
import { situationsIn } from './savedPlans';
import { runSituation } from './situationRun';

const NAME = 'watch-from-compaction';
const steps = [op.put('a', '1'), { f: 'watch', key: 'a', value: { revision: -1 } }];

/** Runs a plan as a search would print it, on a store that changes these fields of each event. */
async function outcomeOf(symptoms: object | undefined, wrong: Partial<KeyValue>): Promise<unknown> {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-saved-'));
  const file = join(directory, `${NAME}.json`);
  const saved = JSON.parse(readFileSync(join(SAVED_FOLDER, `${NAME}.json`), 'utf8')) as {
    situation: object;
  };
  writeFileSync(
    file,
    JSON.stringify({ ...saved, situation: { ...saved.situation, symptoms }, steps }),
  );
  const store = await FaultyStore.start({
    watch: () => ({
      deliver: (response) => [
        {
          ...response,
          events: response.events.map((one) => ({ ...one, kv: { ...one.kv!, ...wrong } })),
        },
      ],
    }),
  });
  try {
    const makeCluster = () => Promise.resolve(stubCluster(store.urls[0]!));
    const run = await runSituation(situationsIn(file)[0]!, 1, { makeCluster, directory, seed: '' });
    const finding = run.failures[0]?.finding;
    if (finding === undefined) return run.judgement.verdict;
    return [finding.signature, ...candidateIssues(NAME, finding).map(({ id }) => id)];
  } finally {
    await store.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

const value = Buffer.from('wrong');

it.each<readonly [string, object | undefined, Partial<KeyValue>, unknown]>([
  ['passes on a correct store', undefined, {}, 'ok'],
  [
    'without symptoms reports any failure as its own',
    undefined,
    { value },
    [NAME, 'etcd-io/etcd#18089'],
  ],
  [
    'blames no upstream issue for an unlisted failure',
    { previous: {} },
    { value },
    [`${NAME}:missed`],
  ],
  ['does not take a wrong version for its own defect', { missed: {} }, { version: 0n }, 'ok'],
])('a saved plan %s', async (_, symptoms, wrong, expected) => {
  expect(await outcomeOf(symptoms, wrong)).toEqual(expected);
});
