/** Refuses a binary that is not etcd before a run begins, instead of failing each of its tests. */
import { existsSync, statSync } from 'node:fs';

import { makeTarget, type TargetChoice } from '../../../chaos';
import { TargetError } from '../../../chaos/cluster/targets/target';
import { printsEtcdVersion } from '../../../chaos/cluster/targets/processes/binaryVersions';
import { findBinary, findOnPath } from '../../../chaos/cluster/targets/processes/etcdProcess';
import { withoutUsers } from '../../../chaos/cluster/targets/makeTarget';
import type { Task } from '../../base/runtime/command/interrupt';
import { UsageError, orUsageError } from '../../base/runtime/command/usageError';
import { scratchDirectory } from '../scratchDirectory';

export async function checkBinaries(
  target: TargetChoice,
  baseline: TargetChoice | undefined,
  task: Task,
): Promise<void> {
  await checkBinary('--target', target, task);
  await checkBinary('--baseline', baseline, task);
}

/**
 * A fork or a wrapper need not print etcd's version. It is accepted if it starts as one member.
 * @throws UsageError that begins with `option`.
 */
export async function checkBinary(
  option: string,
  target: TargetChoice | undefined,
  { signal, print }: Pick<Task, 'signal' | 'print'>,
): Promise<void> {
  if (target?.kind !== 'etcd' || target.runtime !== 'process') return;
  // The run itself reports that no etcd is installed.
  const { binary = findOnPath('etcd') } = target;
  if (binary === undefined) return;
  if (binary.includes('/') && existsSync(binary) && statSync(binary).isDirectory())
    throw new UsageError(`${option}: ${binary} is a directory; name the etcd binary in it`);
  const command = orUsageError(option, () => findBinary(binary));
  if (printsEtcdVersion(command)) return;
  print(`${binary} prints no etcd version, so it is first started as one member.`);
  using directory = scratchDirectory('binary');
  try {
    const cluster = await makeTarget(withoutUsers(target), directory.path, { memberCount: 1 });
    await (await cluster.start(signal))[Symbol.asyncDispose]();
  } catch (error) {
    if (signal.aborted || !(error instanceof TargetError)) throw error;
    // The other lines name the member's log, which is removed with its directory.
    const reason = error.message.split('\n', 1)[0];
    throw new UsageError(
      `${option}: ${binary} is not an etcd server that runs on this machine. It prints no etcd ` +
        `version, and does not start with etcd's flags: ${reason}`,
    );
  }
}
