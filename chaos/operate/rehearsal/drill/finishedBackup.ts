/**
 * Opens a backup once its job has finished writing it.
 *
 * A file that is still being written looks damaged. It counts as damaged only after it has stayed
 * unchanged for a while, and a file that never stops changing leaves the drill inconclusive.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { durationText } from '../../../../src/etcd/advice';
import { Undecided } from '../../../time/errors';
import { pause } from '../../../time/wait';
import { openBackup, type Backup, type OnChoice } from './backup';
import { filesIn, isUnfinished, type FolderFile } from './backupFolder';
import { StepFailure } from './failures';

export interface Patience {
  /** A file that has not changed for this long is complete, or its job has died. */
  readonly quietMs: number;
  /** A file is opened again once it has not changed for this long. */
  readonly pollMs: number;
  readonly limitMs: number;
}

export interface BackupSearch {
  readonly source: string;
  /** A private directory for the copy. */
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly onChoice: OnChoice;
  readonly onWait: (path: string) => void;
  readonly patience?: Patience;
}

/** An upload can stall for many seconds, and a large one takes minutes. */
const usualPatience: Patience = { quietMs: 30_000, pollMs: 2_000, limitMs: 900_000 };

/** @throws StepFailure if the backup is unusable, and Undecided if it is still being written. */
export async function openFinishedBackup(search: BackupSearch): Promise<Backup> {
  const { source, signal, onChoice, patience = usualPatience } = search;
  const endMs = performance.now() + patience.limitMs;
  for (;;) {
    const directory = mkdtempSync(join(search.directory, 'backup-'));
    const files = filesIn(source);
    let choice: Parameters<OnChoice> | undefined;
    const outcome = await openBackup(source, directory, signal, (...made) => (choice = made)).catch(
      (error: Error) => error,
    );
    const pending = pendingFiles(files, choice, outcome);
    if (pending.length === 0 || !(await changes(pending, search, endMs))) {
      if (choice) onChoice(...choice);
      if (outcome instanceof Error) throw outcome;
      return outcome;
    }
    rmSync(directory, { recursive: true });
  }
}

/** Returns the files whose completion could change the outcome, as they were before the attempt. */
function pendingFiles(
  files: readonly FolderFile[],
  choice: Parameters<OnChoice> | undefined,
  outcome: Backup | Error,
): readonly FolderFile[] {
  if (!(outcome instanceof Error)) return choice![1].filter(isUnfinished);
  // The job may have renamed a file between the listing and its opening.
  const hasVanished = (outcome as NodeJS.ErrnoException).code === 'ENOENT';
  if (!(outcome instanceof StepFailure || hasVanished)) return [];
  if (choice === undefined) return hasVanished ? files : files.slice(0, 1);
  const [chosen, newer] = choice;
  const before = files.find(({ path }) => path === chosen.path) ?? chosen;
  return [before, ...newer.filter(isUnfinished)];
}

/** Returns true once the files have changed and paused, and false if they stay as they are. */
async function changes(
  pending: readonly FolderFile[],
  { signal, onWait, patience = usualPatience }: BackupSearch,
  endMs: number,
): Promise<boolean> {
  const { quietMs, pollMs, limitMs } = patience;
  const stateNow = (): string => JSON.stringify(pending.flatMap(({ path }) => filesIn(path)));
  const { path, modifiedMs } = pending.toSorted((a, b) => b.modifiedMs - a.modifiedMs)[0]!;
  // The clock of a file server may differ from ours, so even an old file gets a second look.
  const waitMs = Math.min(quietMs, quietMs - (Date.now() - modifiedMs));
  const quietEndMs = performance.now() + waitMs;
  const first = JSON.stringify(pending);
  if (waitMs > 0) onWait(path);
  for (let last = first; !signal.aborted;) {
    await pause(pollMs, signal);
    const state = stateNow();
    if (state === first && performance.now() >= quietEndMs) return false;
    if (state !== first && performance.now() > endMs)
      throw new Undecided(
        `${path} was still being written after ${durationText(limitMs / 1_000)}; ` +
          'start the drill after the job that takes the backups',
      );
    if (state !== first && state === last) return true;
    last = state;
  }
  throw signal.reason;
}
