/**
 * The 17 bugs that the README of etcd's robustness suite lists, in its order, and what finds each.
 *
 * A bug that `verify` finds takes its time from `measured.json`, if it is there. The other times
 * were read from the output of the command.
 */

export interface RobustnessBug {
  /** The number in etcd's list. */
  readonly number: number;
  /** A title for a bug that has no entry in `upstreamIssues`. */
  readonly title?: string;
  /** The arguments of the `crucible` command that finds it; undefined if it was never released. */
  readonly command?: string;
  readonly measured?: { readonly release: string; readonly seconds: number } | 'not seen';
}

const situation = (name: string): string => `verify --only ${name}`;

export const robustnessBugs: readonly RobustnessBug[] = [
  { number: 13766, command: 'chaos crashes', measured: { release: '3.5.0', seconds: 12 } },
  { number: 14370, command: 'chaos crashes', measured: { release: '3.5.0', seconds: 37 } },
  {
    number: 14571,
    command: situation('permissions-after-snapshot'),
    measured: { release: '3.5.5', seconds: 48 },
  },
  { number: 14685, command: 'chaos crashes', measured: { release: '3.5.5', seconds: 22 } },
  {
    number: 15220,
    command: situation('progress-while-behind'),
    measured: { release: '3.4.23', seconds: 10 },
  },
  { number: 15271, command: situation('watches-over-a-snapshot') },
  { number: 17247, title: 'A watch delivers an event twice (never released)' },
  { number: 17529, command: situation('hundreds-of-late-watches') },
  { number: 17780, command: situation('revision-after-a-killed-compaction') },
  { number: 18089, command: situation('watch-from-compaction') },
  { number: 18055, command: 'chaos crashes', measured: { release: '3.7.4', seconds: 125 } },
  { number: 18667, command: 'verify --only requests' },
  { number: 19179, command: situation('deletion-after-a-killed-compaction') },
  {
    number: 20221,
    title: 'A watch from a future revision gets progress from before its start',
    command: situation('progress-before-the-start'),
  },
  {
    number: 20221,
    title: 'A watch from a future revision gets old events',
    command: situation('watches-over-a-snapshot'),
    // On the releases that were tried, this situation ends at #15271 first.
    measured: 'not seen',
  },
  { number: 20271, command: situation('defragment-during-snapshot') },
  { number: 20418, command: 'chaos messages', measured: { release: '3.4.23', seconds: 99 } },
];
