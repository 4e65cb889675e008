/** Reads from the command of a member how often an idle watch must get a progress notification. */
import { parseDuration } from '../../../src/base/helpers/goDuration';
import type { RunningCluster } from './target';

const FLAG = /watch-progress-notify-interval[= ]['"]?([\d.a-z]+)/g;

/** Returns undefined unless a flag sets the interval. The last value of a flag wins. */
export function progressIntervalMsOf(cluster: RunningCluster): number | undefined {
  const { argv = [] } = cluster.program?.(cluster.members()[0]!.name) ?? {};
  return parseDuration([...argv.join(' ').matchAll(FLAG)].at(-1)?.[1] ?? '') || undefined;
}
