/**
 * The folder of a nightly job: a subfolder of runs for each day, and the accepted build.
 * Old copies of nightly.sh have the same layout, so either can continue the other's folder.
 */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} from 'node:fs';
import { join } from 'node:path';

import { storedRuns, type StoredRun } from '../../../reports/result/storedRuns';
import { orUsageError } from '../../base/runtime/command/usageError';
import { writeAtomically } from '../../base/runtime/writeAtomically';

const DAY_MS = 86_400_000;
const REPORT_DAYS = 30;
const HISTORY_DAYS = 2;
const DAY_NAME = /^\d{4}-\d\d-\d\d$/;

/** An etcd binary with its flags. No other kind of store can be kept for later comparisons. */
export interface EtcdBuild {
  readonly binary: string;
  readonly flags: readonly string[];
}

export class NightsFolder {
  readonly tonight: string;
  readonly accepted: string;

  constructor(
    readonly path: string,
    private readonly startedAt: Date,
  ) {
    this.tonight = join(path, startedAt.toISOString().slice(0, 10));
    this.accepted = join(path, '.accepted');
  }

  /** Runs can hold a request that crashes the store, so a new folder is private. */
  create(): void {
    orUsageError(`--state ${this.path}`, () => {
      mkdirSync(this.path, { recursive: true, mode: 0o700 });
      mkdirSync(this.tonight, { recursive: true });
    });
  }

  /** Returns the `--name` of the newest run, without which tonight would begin new tracks. */
  lastName(): string | undefined {
    return storedRuns(this.path).runs[0]?.target.clusterName;
  }

  runsOfTonight(): readonly StoredRun[] {
    return storedRuns(this.tonight).runs;
  }

  get hasAcceptedBuild(): boolean {
    return existsSync(join(this.accepted, 'etcd'));
  }

  /** Later nights go on comparing with the build before this one. */
  accept({ binary, flags }: EtcdBuild): void {
    const [program, flagFile] = [join(this.accepted, 'etcd'), join(this.accepted, 'flags')];
    if (this.hasAcceptedBuild) {
      const oldFlags = readFileSync(flagFile, 'utf8').split(/\s+/).filter(Boolean);
      const isSame = oldFlags.join(' ') === flags.join(' ');
      if (isSame && readFileSync(program).equals(readFileSync(binary))) return;
      const previous = join(this.accepted, 'previous');
      mkdirSync(previous, { recursive: true });
      copyFileSync(flagFile, join(previous, 'flags'));
      replaceProgram(program, join(previous, 'etcd'));
    }
    mkdirSync(this.accepted, { recursive: true });
    writeAtomically(flagFile, `${flags.join(' ')}\n`);
    replaceProgram(binary, program);
  }

  forgetAcceptedBuild(): void {
    rmSync(join(this.accepted, 'etcd'), { force: true });
  }

  /** Goes by the names of the days, since a CI cache resets file times. Other files stay. */
  prune(): void {
    for (const day of readdirSync(this.path).filter((name) => DAY_NAME.test(name))) {
      const folder = join(this.path, day);
      const days = Math.floor((this.startedAt.getTime() - Date.parse(day)) / DAY_MS);
      // A folder of backups may be named after its day too.
      if (!(days >= HISTORY_DAYS) || !existsSync(join(folder, 'index.html'))) continue;
      const expired =
        days > REPORT_DAYS
          ? ['']
          : readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) =>
              file.endsWith('/history.jsonl'),
            );
      for (const file of expired) rmSync(join(folder, file), { recursive: true, force: true });
    }
  }
}

/** The old file may be read-only, and a job that is killed must not leave half of a binary. */
function replaceProgram(source: string, destination: string): void {
  const temporary = `${destination}.new`;
  rmSync(temporary, { force: true });
  copyFileSync(source, temporary);
  renameSync(temporary, destination);
}
