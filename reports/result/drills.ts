/** What a recovery drill measures, and how reports word it. */
import { bytesText } from '../../src/etcd/advice';
import { countText } from '../../src/etcd/advice/text';
import { plural } from '../../src/base/helpers/words';
import type { CliInvocation } from './invocation';

export const timedSteps = [
  'restore',
  'failover',
  'catch-up',
  'replace',
  'defragment',
  'restart',
] as const;
export type TimedStep = (typeof timedSteps)[number];

export interface DrillFigures {
  readonly revision: number;
  readonly keys: number;
  readonly databaseBytes: number;
  /** Undefined if the flags disable the quota. */
  readonly quotaBytes?: number | undefined;
  /** The peak of any member's anonymous memory, where that can be measured. */
  readonly memoryBytes?: number | undefined;
  /** The time of each step that has finished. */
  readonly seconds: Readonly<Partial<Record<TimedStep, number>>>;
}

export const DRILL_TARGET = 'backup';

/** A drill that ends early has no figures, so its command identifies it. */
export function isDrill({ invocation }: { readonly invocation?: CliInvocation }): boolean {
  return invocation?.name === 'rehearse';
}

export function drillLines(figures: DrillFigures): readonly string[] {
  const { keys, revision, databaseBytes, quotaBytes, memoryBytes, seconds } = figures;
  const quota =
    quotaBytes === undefined
      ? 'and no quota'
      : `${((100 * databaseBytes) / quotaBytes).toFixed(1)}% ` +
        `of the quota of ${bytesText(quotaBytes)}`;
  const times = Object.entries(seconds).map(
    ([step, time]) => `${step} ${time.toFixed(time < 1 ? 2 : 1)} s`,
  );
  return [
    `The backup has ${countText(keys)} ${plural(keys, 'key')} ` +
      `at revision ${countText(revision)}. ` +
      `Its database has ${bytesText(databaseBytes)}, ${quota}.`,
    `Times on this machine, which may differ from your cluster's: ${times.join(', ')}.`,
    ...(memoryBytes === undefined
      ? []
      : [`A member used up to ${bytesText(memoryBytes)} of memory, besides the page cache.`]),
  ];
}
