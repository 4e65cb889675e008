import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { planFor, type RehearsalPlan } from './plan';
import { writeFakeBinary, storedSnapshot } from './testing/snapshots';

let directory: string;
let snapshot: string;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-plan-'));
  snapshot = join(directory, 'backup.db');
  writeFileSync(snapshot, storedSnapshot('promotedLearners-3.5.16'));
});
afterAll(() => rmSync(directory, { recursive: true }));

/** Plans a rehearsal with fake etcd and etcdutl binaries of these versions. */
function plan(...versions: readonly string[]): Promise<RehearsalPlan> {
  const binaries = versions.map((version) => {
    writeFakeBinary(directory, `etcdutl-${version}`, `etcdutl version: ${version}`);
    return writeFakeBinary(directory, `etcd-${version}`, `etcd Version: ${version}`);
  });
  return planFor({ snapshot, binaries });
}

it('planFor warns that promoted learners can break an upgrade from 3.5.16 to 3.6', async () => {
  const { upgrades, warnings } = await plan('3.5.16', '3.6.17');
  expect(upgrades[0]!.tool?.command).toMatch(/etcdutl-3.5.16$/);
  expect(warnings.map(({ isDoubt }) => isDoubt)).toEqual([true, true, false]);
  expect((await plan('3.5.16', '3.5.36', '3.6.17')).warnings).toMatchObject([{ isDoubt: false }]);
});

it('planFor rejects a snapshot whose etcd version does not match --from', async () => {
  const message = 'was taken from an etcd 3.5 cluster, but --from is';
  await expect(plan('3.4.23', '3.5.36')).rejects.toThrow(`${message} 3.4.23`);
  await expect(plan('3.6.17', '3.7.4')).rejects.toThrow(`${message} 3.6.17`);
});

it('planFor rejects an upgrade that skips a minor version or goes backward', async () => {
  await expect(plan('3.4.23', '3.6.17')).rejects.toThrow(
    'etcd 3.4.23 to 3.6.17 takes 2 upgrades, one per minor version: list etcd 3.5 before it',
  );
  await expect(plan('3.5.36', '3.5.16')).rejects.toThrow('is a downgrade: --from is the current');
});
