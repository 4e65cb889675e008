/** Tests `Stage` on real processes of the reference store. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { PropertyResult } from '../../reports';
import { readHistory } from '../../src/history';
import { faults } from '../cluster/faults/faults';
import { makeTarget } from '../cluster/targets/makeTarget';
import { Stage, Unsupported } from '.';

jest.setTimeout(240_000);

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-stage-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

async function openStage(name: string, memberCount: number): Promise<Stage> {
  const dir = join(DIRECTORY, name);
  const options = { memberCount, snapshotCount: 50, catchUpEntries: 60 };
  const target = await makeTarget({ kind: 'reference', runtime: 'process' }, dir, options);
  return Stage.open(target, { name, seed: 'test', directory: dir, healLimitMs: 90_000 });
}

function expectPassed(properties: readonly PropertyResult[], ...ids: readonly string[]): void {
  expect(properties.filter(({ verdict }) => verdict === 'fail')).toEqual([]);
  const passedIds = properties.filter(({ verdict }) => verdict === 'ok').map(({ id }) => id);
  expect(passedIds).toEqual(expect.arrayContaining([...ids]));
}

it('Stage checks concurrent workloads and tells snapshot catch-up from log catch-up', async () => {
  await using stage = await openStage('together', 3);
  const member = await stage.follower();
  await stage.during(faults.pause({ member }), async () => {
    await stage.write({ count: 3 });
    expect(await stage.absences.needsSnapshot(member)).toBe(false);
    await expect(stage.absences.interruptSnapshot(member)).rejects.toThrow(`first kill ${member}`);
  });
  expect(await stage.absences.cameBackBy(member)).toBe('log');
  const groups = ['register', 'txn'].map((name) => stage.clients(name, { clients: 3 }));
  await stage.during(faults.partition({ member }), async () => {
    await expect(groups[0]!.properties()).rejects.toThrow('after during()');
    await stage.write({ until: () => stage.absences.needsSnapshot(member), concurrency: 250 });
  });
  expect(await stage.absences.cameBackBy(member)).toBe('snapshot');
  await Promise.all(groups.map((clients) => clients.acknowledged(100)));
  await Promise.all(groups.map((clients) => clients.finish()));
  for (const clients of groups) expectPassed(await clients.properties(), 'available', 'recovers');
  expectPassed(await stage.properties(), 'same-state', 'recovers', 'alive');
  await stage.close();
  for (const { file, history } of stage.histories()) {
    const onDisk = readHistory(readFileSync(join(DIRECTORY, 'together', file!), 'utf8'));
    expect(onDisk.operations).toHaveLength(history.operations.length);
    expect(onDisk.faults.at(-1)).toMatchObject({ fault: `partition ${member}`, phase: 'healed' });
  }
});

it('Stage.during heals a fault if the callback throws, and counts only fired faults', async () => {
  await using stage = await openStage('failing', 1);
  const fail = (message: string) => () => Promise.reject(new Error(message));
  const pause = faults.pause('all');
  await expect(stage.during(pause, fail('work failed'))).rejects.toThrow('work failed');
  expect(stage.running).toEqual(['m1']);
  await stage.during({ ...pause, hasStruck: () => false }, () => undefined);
  expect(stage.faults).toMatchObject({ count: 1, ineffectiveFaults: ['pause all'], notHealed: [] });
  const unhealable = { ...pause, verifyHealed: fail('healing failed') };
  await expect(stage.during(unhealable, fail('work failed'))).rejects.toThrow('work failed');
  await expect(stage.during(unhealable, () => undefined)).rejects.toThrow('healing failed');
  expect(stage.faults.notHealed).toHaveLength(2);
  await expect(stage.during(faults.killCompanion(), fail('no'))).rejects.toThrow(Unsupported);
  const clients = stage.clients();
  await stage.cluster.kill('m1');
  await expect(clients.acknowledged(1e6, 200)).rejects.toThrow('then none for 200 ms');
});

it('Stage lists requests and actions in its trace, and never records a password', async () => {
  await using stage = await openStage('story', 1);
  const { client } = stage;
  await stage.retried(() => client.put({ key: 'a', value: '1' }));
  await stage.restart(['m1'], 'kill');
  await stage.retried(() => client.range({ key: 'a' }));
  await expect(stage.done(client.leaseRevoke('7'))).rejects.toThrow(/^revoke lease 7: /);
  await client.authenticate({ name: 'u', password: 'secret' });
  expect(stage.story().join('\n')).toMatch(
    /put "a" = "1" -> ok.*kill m1.*start m1.*get "a" -> "a" = "1".*revoke lease 7/s,
  );
  expect(readFileSync(join(DIRECTORY, 'story', 'history.jsonl'), 'utf8')).not.toContain('secret');
});
