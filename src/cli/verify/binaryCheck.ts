/** Refuses a binary that is not etcd before a run begins, instead of failing each of its tests. */
import { existsSync, statSync } from 'node:fs';

import { makeTarget, type TargetChoice } from '../../../chaos';
import { TargetError, type LogTail } from '../../../chaos/target';
import { printsEtcdVersion } from '../../../chaos/targets/binaryVersions';
import { findBinary, findOnPath } from '../../../chaos/targets/etcdProcess';
import { withoutUsers } from '../../../chaos/targets/makeTarget';
import { shortened } from '../../basics/words';
import type { Task } from '../../runtime/command/interrupt';
import { UsageError, orUsageError } from '../../runtime/command/usageError';
import { scratchDirectory } from '../scratchDirectory';

const QUOTE_LENGTH_MAX = 160;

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
    throw new UsageError(
      `${option}: ${binary} is not an etcd server that runs on this machine. It prints no etcd ` +
        `version, and does not start with etcd's flags: ${describeStart(error)}`,
    );
  }
}

/** The log is removed with its directory, so its last line is quoted instead of its path. */
function describeStart({ message, logs }: TargetError & { logs?: readonly LogTail[] }): string {
  const [log] = logs ?? [];
  if (log === undefined) return message;
  const lastLine = log.text.trim().split('\n').at(-1)!;
  const quote = JSON.stringify(shortened(lastLine, QUOTE_LENGTH_MAX));
  return `${message.split('\n', 1)[0]}${lastLine === '' ? '' : `; it printed ${quote}`}`;
}
