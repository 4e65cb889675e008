/**
 * Locates test data from other projects (Porcupine, Knossos, etcd). It lives outside this
 * repository, in a clone or a copy; CONTRIBUTING.md says how to get it.
 */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** Whether the histories must exist, because a variable says where they are. CI sets it. */
export function areHistoriesRequired(): boolean {
  return Boolean(process.env['RAFT_CRUCIBLE_HISTORIES']);
}

/** Returns the first of these folders of recorded histories that exists. */
export function findHistories(...folders: readonly string[]): string | undefined {
  const root =
    process.env['RAFT_CRUCIBLE_HISTORIES'] || join(__dirname, '../../../shared/histories');
  return folders.map((folder) => resolve(root, folder)).find((path) => existsSync(path));
}

/** The skip reason of a test whose data from another project is missing. */
export const NO_PUBLIC_DATA = "no copy of other projects' test data";

/** The numbers of the Jepsen logs that Porcupine finds linearizable. */
const linearizableLogs = new Set([
  2, 5, 7, 18, 25, 31, 38, 45, 48, 49, 51, 53, 56, 67, 75, 76, 80, 87, 92, 98, 100, 101, 102,
]);

/** Files of another project: the folders that may hold them, their names and their verdicts. */
export interface PublicLogs {
  readonly folders: readonly string[];
  readonly names: RegExp;
  readonly verdictOf: (file: string) => 'ok' | 'fail';
}

export const jepsenLogs: PublicLogs = {
  folders: ['porcupine/test_data/jepsen', 'jepsen-etcd'],
  // Log 95 is from a cluster that did not start.
  names: /^etcd_(?!095)\d+\.log$/,
  verdictOf: (file) => (linearizableLogs.has(Number(/\d+/.exec(file)![0])) ? 'ok' : 'fail'),
};

export const keyValueLogs: PublicLogs = {
  folders: ['porcupine/test_data/kv', 'kv'],
  names: /^c\d+-/,
  verdictOf: (file) => (file.includes('-ok') ? 'ok' : 'fail'),
};

/** Returns the folders that may hold the register histories to which Knossos gives this label. */
export function knossosFolders(label: 'good' | 'bad'): readonly string[] {
  return [`knossos/data/cas-register/${label}`, `knossos/${label}`];
}
