import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Undecided } from '../../../stage';
import {
  always,
  call,
  compare,
  crashing,
  rejected,
  served,
  surviving,
  type Behaviour,
} from '../testing/fakeRecords';
import type { Seen } from '../../sampleCalls/seen';

let folder: string;
let runs: number;
beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'crucible-cache-'))));
afterEach(() => rmSync(folder, { recursive: true }));

const put = (seen: Seen) => always(call('Put', seen));

/** Compares two builds by their names in the cache, and counts the runs of the first. */
function compareCached(old: Behaviour, now: Behaviour, names = ['old', 'now']) {
  runs = 0;
  const counted: Behaviour = (...given) => (runs++, old(...given));
  return compare(counted, now, { cacheFiles: names.map((name) => join(folder, name)) });
}

it('a build that was a baseline or a target before is not recorded again', async () => {
  await compareCached(put(served), put(served));
  for (const name of ['old', 'now']) {
    const { record } = await compareCached(put(served), put(served), [name, 'next']);
    expect([runs, record.facts, record.cachedParts]).toEqual([0, 1, 1]);
  }
});

it('the target is recorded, whatever the cache has of it', async () => {
  await compareCached(put(served), put(served));
  expect((await compareCached(put(served), put(rejected))).checks).toHaveLength(1);
});

it('a cached fact that the baseline no longer shows is no change', async () => {
  await compareCached(put(served), put(served));
  expect((await compareCached(put(rejected), put(rejected))).lines).toEqual([]);
});

it('a crash reads the same with and without the cache', async () => {
  const { lines } = await compareCached(crashing(), surviving);
  expect((await compareCached(crashing(), surviving)).lines).toEqual(lines);
});

it('a part that ended early, or a damaged file, is recorded again', async () => {
  await compareCached(() => {
    throw new Undecided('no leader');
  }, put(served));
  writeFileSync(join(folder, 'now'), 'damaged');
  for (const name of ['old', 'now']) {
    await compareCached(put(served), put(served), [name, 'next']);
    expect(runs).toBe(1);
  }
});

it('a cache that cannot be written changes no result', async () => {
  writeFileSync(join(folder, 'file'), '');
  expect(await compareCached(put(served), put(served), ['file/a', 'file/b'])).toMatchObject({
    lines: [],
    doubt: undefined,
  });
});
