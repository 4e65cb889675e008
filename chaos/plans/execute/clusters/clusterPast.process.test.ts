/** The past of a used cluster, as one plan, gives the same responses on a new one. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { op } from '../../../../src/history';
import { soloClusters } from '../../../suites/searches/requests/testing/soloCluster';
import type { Step } from '../../format/plan';
import { Executor } from '../executor';

const directory = mkdtempSync(join(tmpdir(), 'crucible-past-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

it('the joined plans keep their keys, revisions and leases apart', async () => {
  const { signal } = new AbortController();
  await using executor = new Executor({
    makeCluster: soloClusters({}),
    isKubernetes: false,
    directory,
    signal,
  });
  const run = (steps: readonly Step[], mayReuse: boolean) =>
    executor.run(
      { cluster: { members: 1 }, steps },
      { mayReuse, isKnown: () => true, lastPhase: 'checks' },
    );
  const stepsFor = (value: string): readonly Step[] => [
    { f: 'leaseGrant', value: { lease: '1', ttlSeconds: 600 } },
    op.put('a', value, { lease: '1' }),
    op.put('a', 'later', { lease: '1' }),
    op.range('a', { revision: 2 }),
  ];
  expect((await run(stepsFor('first'), true)).stepsOnCluster).toBeUndefined();
  const { stepsOnCluster } = await run(stepsFor('second'), true);
  const { lines } = await run(stepsOnCluster!, false);
  expect(lines.at(-1)).toContain('"second" (created 5, changed 5, version 1, lease 1)');
  expect(lines.join()).not.toContain('rejected');
});
