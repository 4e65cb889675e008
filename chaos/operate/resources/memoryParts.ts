/** Breaks down member memory at the end of a load into components, based on their metrics. */
import { median } from '../../../models/memory';
import {
  bytesText,
  memoryOf,
  partNames,
  type MemoryParts,
  type Scrape,
} from '../../../src/etcd/advice';
import { metricsUrl } from '../../../src/etcd/client';
import { scrapeMetrics } from '../../stage/gauges/scrapeMetrics';
import type { RunningCluster } from '../../cluster/targets/target';

/** Bytes per memory component, averaged over the members. */
export type PartSizes = Readonly<Record<keyof MemoryParts, number>>;

const componentNames = Object.keys(partNames) as (keyof MemoryParts)[];
/** A component below this size in both stores is not shown. */
const SHOWN_BYTES_MIN = 8 * 2 ** 20;

/** Scrapes every member; returns undefined for a store without metrics. */
export function scrapeMembers(cluster: RunningCluster): Promise<readonly Scrape[] | undefined> {
  const { tls } = cluster.access;
  const scrapes = cluster
    .members()
    .map(({ clientUrl }) => scrapeMetrics(metricsUrl(clientUrl, tls), tls));
  return Promise.all(scrapes).catch(() => undefined);
}

/** Computes the breakdown from one scrape of each member before the load and one after it. */
export function memoryPartsOf(
  before: readonly Scrape[] | undefined,
  after: readonly Scrape[] | undefined,
): PartSizes | undefined {
  if (before === undefined || after === undefined) return undefined;
  const members = after.map((last, i) => memoryOf(before[i]!, last, {}).parts);
  const measured = members.filter((parts) => parts !== undefined);
  if (measured.length === 0) return undefined;
  const meanOf = (name: keyof MemoryParts): number =>
    measured.reduce((sum, parts) => sum + parts[name].bytes, 0) / measured.length;
  return Object.fromEntries(componentNames.map((name) => [name, meanOf(name)])) as PartSizes;
}

/** Describes each memory component of both stores in one line; undefined without metrics. */
export function describeParts(
  pairs: readonly (readonly [PartSizes | undefined, PartSizes | undefined])[],
): string | undefined {
  const measured = pairs.flatMap(([a, b]) => (a === undefined || b === undefined ? [] : [[a, b]]));
  if (measured.length === 0) return undefined;
  const parts = componentNames.flatMap((name) => {
    const sizes = [0, 1].map((which) => median(measured.map((pair) => pair[which]![name])));
    if (Math.max(...sizes) < SHOWN_BYTES_MIN) return [];
    return [`${partNames[name]} ${sizes.map(bytesText).join(' and ')}`];
  });
  return parts.length === 0 ? undefined : `memory at the end of a round: ${parts.join(', ')}`;
}
