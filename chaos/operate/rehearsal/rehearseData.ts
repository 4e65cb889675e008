/**
 * Rehearses an upgrade on copies of data directories, which, unlike a snapshot, include the raft
 * log, the v2 store and old member records. The copies are made here; the process that starts etcd
 * runs in an isolated network and never learns the original paths.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

import { TargetError } from '../../cluster/targets/target';
import { nodeArgs } from '../../cluster/targets/processes/reaper';
import { copyData, type DataCopy } from './dataCopy';
import { planForData, planUpgrades, type RehearsalPlan } from './plan';
import type { RehearseOptions } from './rehearse';
import { NAMESPACE_PATH, unshareCommand } from './sealedNetwork';
import type { RehearsalStep } from './upgradeMembers';
import { programEnvironment } from '../../cluster/targets/processes/programEnvironment';

export interface RehearseDataOptions extends Omit<RehearseOptions, 'snapshot' | 'etcdutl'> {
  /** Data directories of some or all members of one cluster. */
  readonly dataDirectories: readonly string[];
}

export interface SealedWork {
  readonly copies: readonly DataCopy[];
  readonly plan: RehearsalPlan;
  readonly directory: string;
}

export interface SealedMessage {
  readonly step?: RehearsalStep;
  readonly progress?: string;
  readonly end?: { readonly refusal?: string; readonly defect?: string };
}

/** Rehearses an upgrade like `rehearse`, but from data directories instead of a snapshot. */
export async function rehearseData(options: RehearseDataOptions): Promise<void> {
  const { dataDirectories, directory, signal, onStep, onProgress } = options;
  const upgrades = planUpgrades(options.binaries);
  const [program, ...args] = unshareCommand();
  const copies: DataCopy[] = [];
  for (const [i, source] of dataDirectories.entries()) {
    onProgress?.(`copying ${source}`);
    copies.push(await copyData(source, join(directory, `copy-${i + 1}`), signal));
  }
  const plan = planForData(upgrades, copies, dataDirectories);
  options.onPlan?.(plan);
  signal.throwIfAborted();
  const mainCommand = [process.execPath, ...nodeArgs(join(__dirname, 'sealedMain'))];
  const child = spawn(program!, [...args, ...mainCommand], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    // Ctrl-C reaches only this process, which then stops the child gracefully.
    detached: true,
    // Inherit no variables: HTTP_PROXY, for example, would send peers to an unreachable proxy.
    env: programEnvironment({ PATH: NAMESPACE_PATH, TMPDIR: directory }, {}),
  });
  let end: SealedMessage['end'];
  child.on('message', (message: SealedMessage) => {
    if (message.step) onStep(message.step);
    if (message.progress) onProgress?.(message.progress);
    end ??= message.end;
  });
  const stop = (): void => void (child.connected && child.disconnect());
  signal.addEventListener('abort', stop);
  child.send({ copies, plan, directory } satisfies SealedWork);
  await Promise.all([once(child, 'exit'), once(child, 'disconnect')]);
  signal.removeEventListener('abort', stop);
  if (signal.aborted) return;
  if (end?.refusal !== undefined) throw new TargetError('notReady', end.refusal);
  if (end === undefined || end.defect !== undefined) {
    throw new Error(
      end?.defect ?? `the rehearsal ended early (${child.exitCode ?? child.signalCode})`,
    );
  }
}
