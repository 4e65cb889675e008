/** The reference store of this package as child processes: `crucible serve` with etcd's flags. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { memoryEnvironment } from '../../../../src/base/runtime/memoryEnvironment';
import { packageDirectory } from '../../../../src/base/runtime/packageDirectory';
import { TargetError } from '../target';
import type { ProcessClusterOptions } from '../clusterOptions';
import { ProcessCluster } from './processCluster';

export interface ReferenceProcessOptions extends Omit<
  ProcessClusterOptions,
  'target' | 'command' | 'argvPrefix'
> {
  /** Path of the compiled CLI. Default: this package's. */
  readonly script?: string;
  /** Flags for Node itself, e.g. `--max-old-space-size=64`. Default none. */
  readonly nodeArgv?: readonly string[];
}

/** Creates a cluster of the reference store. @throws TargetError if the package is not built. */
export function referenceProcess(options: ReferenceProcessOptions = {}): ProcessCluster {
  const { script = defaultScript(), nodeArgv = [], environment, ...rest } = options;
  if (!existsSync(script)) {
    throw new TargetError('notFound', `${script} is missing: run "npm run build" first`);
  }
  const argvPrefix = [...nodeArgv, script, 'serve'];
  return new ProcessCluster({
    ...rest,
    // Members trust only the CA in their flags, and parsing others would be a third of each start.
    environment: { ...memoryEnvironment, NODE_EXTRA_CA_CERTS: '', ...environment },
    target: 'reference',
    command: process.execPath,
    argvPrefix,
  });
}

function defaultScript(): string {
  return join(packageDirectory(), 'dist', 'src', 'cli', 'main.js');
}
