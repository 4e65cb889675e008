/** Parses `--from` and `--to`. Unlike `--target`, they name only etcd binaries. */
import { versionOf } from '../../../chaos/cluster/targets/processes/binaryVersions';
import { findOnPath } from '../../../chaos/cluster/targets/processes/etcdProcess';
import { UsageError, orUsageError } from '../../base/runtime/command/usageError';
import { Mistake } from '../usage/mistake';
import { canonicalTarget } from '../verify/targetSpelling';

/** Whether the text names a binary, also as a bare path such as `./etcd-3.5`. */
function isBinaryTarget(text: string): boolean {
  try {
    return /^etcd(?::|$)/.test(canonicalTarget(text));
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

function assertIsEtcd(option: string, binary: string): void {
  const command = findOnPath(binary);
  if (command === undefined) {
    const problem = binary.includes('/') ? `executable file ${binary}` : `${binary} on PATH`;
    throw new UsageError(`${option}: there is no ${problem}; name a binary as etcd:PATH`);
  }
  orUsageError(option, () => versionOf(command));
}

/** Returns the binaries of one option. @throws UsageError that names this option. */
export function binariesOf(option: '--from' | '--to', text: string): readonly string[] {
  const items = text.split(',');
  if (items.includes('') || !isBinaryTarget(items[0]!)) {
    throw new Mistake(
      `${option} "${text}" must name an etcd binary: etcd (from PATH) or etcd:PATH`,
    );
  }
  const binaries = items.map((item) => item.replace(/^etcd:/, ''));
  for (const binary of binaries) assertIsEtcd(option, binary);
  return binaries;
}
