/** `crucible restore`: creates a member's data directory, like `etcdctl snapshot restore`. */
import type { Command } from 'commander';
import { counted } from '../../base/helpers/words';
import { CorruptData } from '../../reference/kv';
import { parseCluster } from '../../reference/server/config/clusterConfig';
import { Logger } from '../../reference/server/config/logger';
import { restoreMember } from '../../reference/server/assembly/restoring';
import { UsageError } from '../../base/runtime/command/usageError';
import { examples } from '../help/layout';
import { type Flags, newCommand, type OptionsOf } from '../flags';

const flags = {
  '--name <name>': { help: 'name of this member', default: 'default' },
  '--data-dir <dir>': 'new or empty directory (default: NAME.crucible)',
  '--initial-cluster <list>':
    'NAME=PEER_URL pairs, separated by commas (default: this member alone)',
  '--initial-cluster-token <token>': {
    help: 'unique token of the cluster',
    default: 'crucible-cluster',
  },
  '--initial-advertise-peer-urls <url>': {
    help: 'URLs at which other members reach this one',
    default: 'http://127.0.0.1:2380',
  },
  '--json': 'print the result as one JSON object',
} satisfies Flags;

const examplesHelp = examples([
  'Restore each member of the new cluster from the same file, then start it',
  'etcdctl --endpoints 127.0.0.1:2379 snapshot save backup.snap',
  'PEERS=n1=http://127.0.0.1:12380,n2=http://127.0.0.1:22380',
  'crucible restore backup.snap --name n1 --initial-cluster $PEERS',
  'crucible serve --name n1 --initial-cluster $PEERS ' +
    '--listen-peer-urls http://127.0.0.1:12380 --listen-client-urls http://127.0.0.1:12379',
]);

export function restoreCommand(): Command {
  return newCommand('restore', flags, [examplesHelp])
    .argument('<snapshot>', 'a snapshot of a reference member, from `etcdctl snapshot save`')
    .action(restore);
}

async function restore(snapshot: string, options: OptionsOf<typeof flags>): Promise<void> {
  const { name, initialAdvertisePeerUrls, initialClusterToken, json = false } = options;
  const dataDir = options.dataDir ?? `${name}.crucible`;
  const logger = new Logger('warn', (line) => process.stderr.write(line), Date.now);
  try {
    const list = options.initialCluster ?? `${name}=${initialAdvertisePeerUrls}`;
    const cluster = parseCluster(name, list, initialClusterToken);
    const { head, keys, revision } = await restoreMember(snapshot, dataDir, cluster, logger);
    const result = { dataDir, keys, revision, index: head.index, from: head.clusterId };
    const content = `${counted(keys, 'key')} at revision ${revision}`;
    const text = `${dataDir}: ${content}, from cluster ${head.clusterId}`;
    process.stdout.write(`${json ? JSON.stringify(result) : text}\n`);
  } catch (error) {
    if (error instanceof CorruptData) throw new UsageError(`${snapshot}: ${error.message}`);
    throw error;
  }
}
