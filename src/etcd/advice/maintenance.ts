/**
 * The steps that back up a cluster, and that free space in its database.
 *
 * Invariants: a backup precedes every step that deletes data, and no request goes to a learner,
 * which would reject it.
 */
import { commandRemedy, VIA_RESTART, type Remedy } from './remedies';
import type { LiveKeys } from './retention';
import { etcdctl, keyText, LONG_TIMEOUT, type EtcdctlAccess } from './text';

/** Where commands can be sent. */
export interface Reach {
  /** The client URLs of all members that responded. */
  readonly urls: readonly string[];
  /** Those of them that belong to learners. Default none. */
  readonly learners?: readonly string[] | undefined;
  readonly access?: EtcdctlAccess | undefined;
}

export function votersOf({ urls, learners = [] }: Reach): readonly string[] {
  return urls.filter((url) => !learners.includes(url));
}

/** Returns a command for one voter, with a placeholder if only learners are known. */
export function atVoter(reach: Reach, words: string): string {
  return etcdctl([votersOf(reach)[0] ?? 'URL_OF_A_VOTER'], words, reach.access);
}

/** `label` tells the file from those of other backups, since etcdctl overwrites it. */
export function backupCommand(reach: Reach, label: string): string {
  return atVoter(reach, `snapshot save etcd-backup-${label}.db`);
}

export function compactionCommands(
  reach: Reach,
  revision: string,
): readonly [backup: string, compact: string] {
  return [
    backupCommand(reach, revision),
    atVoter(reach, `compact --physical ${revision} ${LONG_TIMEOUT}`),
  ];
}

export function learnerDefragmentation({ learners = [] }: Reach): readonly Remedy[] {
  return learners.map((url) => ({
    what: `stop the learner ${url}, defragment its files, and start it again`,
    how: 'etcdutl defrag --data-dir DIR; before etcd 3.5, the same with etcdctl',
  }));
}

export function defragmentation(reach: Reach): readonly Remedy[] {
  const voters = votersOf(reach);
  const what = 'defragment to shrink the file; each member in turn stops serving meanwhile';
  const online = commandRemedy(etcdctl(voters, `defrag ${LONG_TIMEOUT}`, reach.access), what);
  return [...(voters.length > 0 ? [online] : []), ...learnerDefragmentation(reach)];
}

/** In the mode `revision`, which the member may have, etcd would read the time as a count. */
export function autoCompaction(purpose: string, retention: string): Remedy {
  const flags = `--auto-compaction-mode=periodic --auto-compaction-retention=${retention}`;
  return { what: `${purpose}, take a backup and set ${flags}`, how: VIA_RESTART };
}

export const higherQuota: Remedy = { what: 'raise --quota-backend-bytes', how: VIA_RESTART };

export function liveKeysText({ prefix }: LiveKeys): string {
  return prefix === undefined ? 'live keys' : `live keys under ${keyText(prefix)}`;
}

/** Only their owner knows which keys can go, and their space is not free until they have gone. */
export const fewerKeys: Remedy = {
  what:
    'have the application store fewer keys; take a backup, delete the unneeded ones, and run ' +
    'advise again for the steps that free their space',
};
