import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { differences, type MemberContents } from './contents';
import { checkSnapshot } from './snapshotFile';

describe('checkSnapshot', () => {
  let directory: string;
  beforeAll(() => (directory = mkdtempSync(join(tmpdir(), 'crucible-snapshot-'))));
  afterAll(() => rmSync(directory, { recursive: true }));

  const database = Buffer.alloc(3 * 2 ** 20, 'etcd');
  const snapshot = Buffer.concat([database, createHash('sha256').update(database).digest()]);
  const check = (content: Buffer): Promise<number> => {
    const file = join(directory, 'snapshot.db');
    writeFileSync(file, content);
    return checkSnapshot(file);
  };

  it('accepts a snapshot with a valid checksum', async () => {
    expect(await check(snapshot)).toBe(snapshot.length);
  });

  it('rejects a corrupted or truncated snapshot, and a plain database copy', async () => {
    for (const offset of [0, 2 ** 20, snapshot.length - 1]) {
      const damaged = Buffer.from(snapshot);
      damaged[offset]! ^= 1;
      await expect(check(damaged)).rejects.toThrow('the file is damaged');
    }
    await expect(check(snapshot.subarray(0, 70_000))).rejects.toThrow('not a complete snapshot');
    await expect(check(Buffer.alloc(0))).rejects.toThrow('not a complete snapshot');
    await expect(check(database)).rejects.toThrow('etcdctl snapshot save');
    await expect(checkSnapshot(join(directory, 'none'))).rejects.toThrow('ENOENT');
  });
});

describe('comparing the data after an upgrade', () => {
  const hashes = new Map([
    ['0', 'a'],
    ['7', 'b'],
  ]);
  const baselineContents: MemberContents = {
    keys: 9,
    hashes,
    leases: ['7'],
    members: ['m1', 'm2'],
  };
  const diffWith = (change: Partial<MemberContents>, nowMs = 2_000) => {
    const baseline = { contents: baselineContents, leaseEnds: new Map([['7', 1_000]]) };
    return differences(baseline, { ...baselineContents, ...change }, nowMs);
  };

  it('ignores the keys of an expired lease, even if the scan saw some of them', () => {
    expect(diffWith({})).toEqual([]);
    expect(diffWith({ leases: [], hashes: new Map([['0', 'a']]) })).toEqual([]);
    expect(diffWith({ leases: [], hashes: new Map(hashes).set('7', 'half') })).toEqual([]);
  });

  it('reports a lease that expired before its TTL ran out', () => {
    const leaseGone = { leases: [], hashes: new Map([['0', 'a']]) };
    expect(diffWith(leaseGone, 900)).toEqual(['lease 7 expired early']);
    expect(diffWith({}, 900)).toEqual([]);
  });

  it('reports changed keys, changed keys of a live lease, and changed members', () => {
    expect(diffWith({ keys: 8, hashes: new Map(hashes).set('0', 'x') })).toEqual([
      'keys without a lease differ (9 keys before, 8 now)',
    ]);
    expect(diffWith({ hashes: new Map([['0', 'a']]) })).toEqual(['the keys of lease 7 differ']);
    expect(diffWith({ members: ['m1'] })).toEqual(['members were m1, m2, now m1']);
  });
});
