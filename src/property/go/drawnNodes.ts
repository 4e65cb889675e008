/** Builds and measures a Go node, for each size and environment that its plans draw. */

import fc, { type Arbitrary } from 'fast-check';

import { getOrInsert } from '../../../models/lookups';
import { diskModels } from '../../base/disk/crashState';
import { fixedOf, isArbitrary } from '../arbitrary';
import { clustersOf, clusterText, drawnFieldsOf, simplestOf } from '../drawnCluster';
import { USUAL_COUNT } from '../linearizable';
import type { GoNodeOptions } from '../options';
import type { PlannedCluster } from '../plan';
import { TestMistake } from '../testMistake';
import { checksOf } from './checks';
import type { ClusterSetup } from './cluster';
import { measureNode, type NodeProfile } from './profile';
import { loadProgram } from './program';

export type MeasuredNode = ClusterSetup & { readonly profile: NodeProfile };
type Configuration = Pick<ClusterSetup, 'count' | 'environment'>;

/** With a pointer for each variable, this fits into the space that Go reserves. */
const ENV_BYTES_MAX = 2000;
const COUNT_MAX = 9;

export function goClustersOf(options: GoNodeOptions): Arbitrary<PlannedCluster> | undefined {
  return clustersOf({ ...options, settings: drawnFieldsOf<object>(options.env ?? {}) });
}

function configured(before: Configuration, cluster: PlannedCluster): Configuration {
  const { count = before.count, settings = {} } = cluster;
  if (!Number.isInteger(count) || count < 1 || count > COUNT_MAX)
    throw new TestMistake(`a cluster must have 1 to ${COUNT_MAX} Go nodes, got ${count}`);
  const environment = [
    ...before.environment.filter((word) => !Object.hasOwn(settings, word.split('=')[0]!)),
    ...Object.entries(settings).map(([name, value]) => `${name}=${value}`),
  ];
  const bytes = Buffer.byteLength(environment.join(' '));
  if (bytes > ENV_BYTES_MAX)
    throw new TestMistake(`the environment has ${bytes} bytes; the limit is ${ENV_BYTES_MAX}`);
  return { count, environment };
}

/** Returns the cluster that decides the faults. It is the largest, since that may fail over. */
function firstClusterOf(options: GoNodeOptions): PlannedCluster {
  const clusters = goClustersOf(options);
  if (clusters === undefined) return {};
  const counts = fc.sample(clusters, { seed: 0, numRuns: 100 }).flatMap(({ count }) => count ?? []);
  return { ...simplestOf(clusters), ...(counts.length > 0 && { count: Math.max(...counts) }) };
}

export async function prepareNode(path: string, options: GoNodeOptions): Promise<MeasuredNode> {
  const { env = {}, disk = 'journal', signal } = options;
  const first = firstClusterOf(options);
  const fixed = Object.fromEntries(Object.entries(env).filter(([, value]) => !isArbitrary(value)));
  const configuration = configured(
    { count: fixedOf(options.count) ?? USUAL_COUNT, environment: [] },
    { ...first, settings: { ...fixed, ...first.settings } },
  );
  if (!diskModels.includes(disk))
    throw new TestMistake(`the disk must be ${diskModels.join(' or ')}, got ${disk}`);
  const checks = checksOf(options.checks);
  const setup = { ...configuration, program: await loadProgram(path, signal), checks, disk };
  return { ...setup, profile: await measureNode(setup, signal) };
}

/** Returns a function that measures each cluster once, since its timing and traffic may differ. */
export function variantsOf(node: MeasuredNode): (cluster: PlannedCluster) => Promise<MeasuredNode> {
  const keyOf = ({ count, environment }: Configuration): string =>
    JSON.stringify([count, environment]);
  const profiles = new Map([[keyOf(node), Promise.resolve(node.profile)]]);
  return async (cluster) => {
    const setup = { ...node, ...configured(node, cluster) };
    try {
      const profile = await getOrInsert(profiles, keyOf(setup), () => measureNode(setup));
      return { ...setup, profile };
    } catch (error) {
      if (!(error instanceof TestMistake)) throw error;
      throw new TestMistake(`with ${clusterText(cluster)}, ${error.message}`);
    }
  };
}
