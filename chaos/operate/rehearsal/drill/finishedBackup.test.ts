/** Tests the wait for a backup job. The job takes one step whenever the drill pauses. */
import { mkdtempSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

import { Undecided } from '../../../time/errors';
import { storedSnapshot } from '../testing/snapshots';
import { StepFailure } from './failures';
import { openFinishedBackup, type Patience } from './finishedBackup';

const ROOT = mkdtempSync(join(tmpdir(), 'crucible-finished-'));
const snapshot = storedSnapshot('users-3.4.23');
afterAll(() => rmSync(ROOT, { recursive: true }));

/** `job` runs whenever the drill begins to wait. Returns the name of the file that was opened. */
async function openedAfter(
  name: string,
  job: (path: string, waits: number) => void,
  patience: Partial<Patience> = {},
): Promise<string | undefined> {
  const source = mkdtempSync(join(ROOT, 'folder-'));
  writeFileSync(join(source, 'old.db'), snapshot);
  utimesSync(join(source, 'old.db'), 1, 1);
  writeFileSync(join(source, name), snapshot.subarray(0, 5_000));
  let [chosen, waits] = [undefined as string | undefined, 0];
  await openFinishedBackup({
    source,
    directory: ROOT,
    signal: new AbortController().signal,
    onChoice: ({ path }) => (chosen = basename(path)),
    onWait: (path) => job(path, ++waits),
    patience: { quietMs: 600_000, pollMs: 1, limitMs: 600_000, ...patience },
  });
  return chosen;
}

const grow = (path: string, waits: number): void =>
  writeFileSync(path, waits < 3 ? snapshot.subarray(0, 5_000 + waits) : snapshot);

it('a backup that grows in steps is opened once it is complete', async () => {
  expect(await openedAfter('new.db', grow)).toBe('new.db');
});

it.each(['new.db.part', '.new.db.Xy3z9A', 'new.db.5fE1a2B3'])(
  'a backup that is written as %s is opened once it has its name',
  async (name) => {
    const finish = (path: string): void => {
      writeFileSync(path, snapshot);
      renameSync(path, join(path, '../new.db'));
    };
    expect(await openedAfter(name, finish)).toBe('new.db');
  },
);

it('a truncated backup fails once it stays unchanged, but a .part file does not', async () => {
  const [idle, patience] = [(): void => undefined, { quietMs: 5 }];
  await expect(openedAfter('new.db', idle, patience)).rejects.toThrow(StepFailure);
  expect(await openedAfter('new.db.part', idle, patience)).toBe('old.db');
});

it('a backup that still changes at the time limit is inconclusive', async () => {
  await expect(openedAfter('new.db', grow, { limitMs: 0 })).rejects.toThrow(Undecided);
});
