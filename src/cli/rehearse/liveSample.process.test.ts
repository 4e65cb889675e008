/** Compares backups with a real etcd that has changed since, in harmless and in harmful ways. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { clientOf } from '../../../chaos';
import { etcdProcess } from '../../../chaos/cluster/targets/processes/etcdProcess';
import { digestOf } from '../../../chaos/operate/rehearsal/drill/backup';
import { readBackupKeys } from '../../../chaos/operate/rehearsal/drill/backupKeys';
import {
  compareWithCluster,
  kindsToCount,
  type BackupContents,
} from '../../../chaos/operate/rehearsal/drill/comparison';
import { readMetadata } from '../../../chaos/operate/rehearsal/records';
import { saveSnapshot } from '../../../chaos/operate/rehearsal/rehearse';
import { describeWithEtcd, quickTimings } from '../../../chaos/testing';
import { prefixEnd } from '../../etcd/client';
import { op } from '../../history';
import { sampleCluster } from './liveSample';

jest.setTimeout(600_000);

const SECRET = 'hunter2';
const [SECRETS, ISSUERS] = ['/registry/secrets/', '/registry/cert-manager.io/issuers/'];
const QUEUE = `/${SECRET}/queue/`;
const FOLDER = mkdtempSync(join(tmpdir(), 'crucible-comparison-'));
const { signal } = new AbortController();
afterAll(() => rmSync(FOLDER, { recursive: true }));

async function startStore() {
  const cluster = await etcdProcess({ ...quickTimings, memberCount: 1 }).start();
  const client = clientOf(cluster, { timeoutMs: 60_000 });
  const fill = async (prefix: string, value = SECRET): Promise<void> => {
    const success = Array.from({ length: 30 }, (_, i) => op.put(`${prefix}${SECRET}${i}`, value));
    expect((await client.txn({ success })).type).toBe('ok');
  };
  for (const prefix of [SECRETS, ISSUERS, QUEUE, '/registry/pods/', '']) await fill(prefix);
  return {
    url: cluster.members()[0]!.clientUrl,
    fill,
    wipe: (key: string) => client.deleteRange({ key, end: prefixEnd(key) }),
    async backup(): Promise<BackupContents> {
      const file = join(mkdtempSync(join(FOLDER, 'backup-')), 'db');
      await saveSnapshot(cluster, file);
      const memberIds = readMetadata(file).members.map(({ id }) => id);
      const { revision } = await digestOf(file, signal);
      return { ...(await readBackupKeys(file, signal)), revision, memberIds };
    },
    async [Symbol.asyncDispose](): Promise<void> {
      client.close();
      await cluster[Symbol.asyncDispose]();
    },
  };
}

/** Returns the checks that did not pass or skip, and all text of the comparison. */
async function compare(backup: BackupContents, ...urls: readonly string[]) {
  const live = await sampleCluster({ urls }, kindsToCount(backup), signal);
  if (typeof live === 'string') throw new Error(live);
  const comparison = compareWithCluster(backup, live);
  const text = JSON.stringify(comparison);
  expect(text).not.toContain(SECRET);
  const problems = comparison.results.filter(({ verdict }) => /fail|unknown/.test(verdict));
  return { ids: problems.map(({ id }) => id), text, warnings: comparison.warnings };
}

function without(backup: BackupContents, isLost: (key: string) => boolean): BackupContents {
  return { ...backup, keys: new Map([...backup.keys].filter(([key]) => !isLost(key))) };
}

describeWithEtcd('the comparison of a backup with its cluster', () => {
  it('passes an older backup, although keys were changed, added and deleted', async () => {
    await using store = await startStore();
    const backup = await store.backup();
    await store.fill(SECRETS, 'changed');
    await store.wipe('/registry/pods/');
    const unchanged = await compare(backup, store.url);
    expect([unchanged.ids, unchanged.warnings]).toEqual([[], []]);
    await store.fill('/registry/deployments/');
    await store.wipe(QUEUE);
    const { ids, text } = await compare(backup, store.url);
    expect(ids).toEqual([]);
    expect(text).toContain("0 of the cluster's 30 keys under /registry/deployments/");
    expect(text).toContain("0 of the backup's 30 keys like the one created at revision 4");
  });

  it('passes after all members were replaced, but not if a value differs too', async () => {
    await using store = await startStore();
    const backup = { ...(await store.backup()), memberIds: ['1'] };
    expect((await compare(backup, store.url)).ids).toEqual([]);
    const keys = new Map([...backup.keys].map(([key, state]) => [key, { ...state, checksum: 0 }]));
    expect((await compare({ ...backup, keys }, store.url)).ids).toEqual(['drill-cluster']);
  });

  it('fails a backup that lacks a kind or a single key, or is ahead of the cluster', async () => {
    await using store = await startStore();
    const backup = await store.backup();
    const noIssuers = await compare(
      without(backup, (key) => key.startsWith(ISSUERS)),
      store.url,
    );
    expect(noIssuers.ids).toEqual(['drill-keys']);
    expect(noIssuers.text).toContain(ISSUERS);
    const oneLess = without(backup, (key) => key === `${QUEUE}${SECRET}9`);
    expect((await compare(oneLess, store.url)).ids).toEqual(['drill-keys']);
    const ahead = { ...backup, revision: backup.revision + 1 };
    expect((await compare(ahead, store.url)).ids).toEqual(['drill-revision']);
  });

  it.each([SECRETS, ISSUERS])('fails if %s was lost after or before the backup', async (kind) => {
    await using store = await startStore();
    const before = await store.backup();
    await store.wipe(kind);
    expect((await compare(before, store.url)).ids).toEqual(['drill-live-keys']);
    const after = await store.backup();
    await store.fill(kind);
    expect((await compare(after, store.url)).ids).toEqual(['drill-keys']);
    expect((await compare(before, store.url)).ids).toEqual([]);
  });

  it('reads another endpoint if the first is down, and says if it can read none', async () => {
    await using store = await startStore();
    const backup = await store.backup();
    const stopped = await startStore();
    await expect(compare(backup, store.url, stopped.url)).rejects.toThrow('different clusters');
    await stopped[Symbol.asyncDispose]();
    const { ids, text } = await compare(backup, stopped.url, store.url);
    expect([ids, text]).toEqual([[], expect.stringContaining(`${stopped.url} did not respond`)]);
    await expect(compare(backup, stopped.url)).rejects.toThrow('could not be read');
  });
});
