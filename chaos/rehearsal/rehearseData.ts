/**
 * Tries an upgrade on copies of the members' data directories, which have what no snapshot has: the
 * raft log, the v2 store and the records of old members. The copies are made here; the process that
 * starts etcd is in a sealed network, and is told nothing of the originals.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

import { TargetError } from '../target';
import { nodeWords } from '../targets/reaper';
import { copyData, type DataCopy } from './dataCopy';
import { planForData, upgradesOf, type RehearsalPlan } from './plan';
import type { RehearseOptions } from './rehearse';
import { sealedPath, sealingCommand } from './sealedNetwork';
import type { RehearsalStep } from './upgradeMembers';
import { programEnvironment } from '../targets/programEnvironment';

export interface RehearseDataOptions extends Omit<RehearseOptions, 'snapshot' | 'etcdutl'> {
  /** Of some or all members of one cluster. */
  readonly dataDirectories: readonly string[];
}

export interface SealedWork {
  readonly copies: readonly DataCopy[];
  readonly plan: RehearsalPlan;
  readonly directory: string;
}

export interface SealedNews {
  readonly step?: RehearsalStep;
  readonly progress?: string;
  readonly end?: { readonly refusal?: string; readonly defect?: string };
}

/** As `rehearse`. */
export async function rehearseData(options: RehearseDataOptions): Promise<void> {
  const { dataDirectories, directory, signal, onStep, onProgress } = options;
  const upgrades = upgradesOf(options.binaries);
  const [program, ...words] = sealingCommand();
  const copies: DataCopy[] = [];
  for (const [i, source] of dataDirectories.entries()) {
    onProgress?.(`copying ${source}`);
    copies.push(await copyData(source, join(directory, `copy-${i + 1}`), signal));
  }
  const plan = planForData(upgrades, copies, dataDirectories);
  options.onPlan?.(plan);
  signal.throwIfAborted();
  const main = [process.execPath, ...nodeWords(join(__dirname, 'sealedMain'))];
  const child = spawn(program!, [...words, ...main], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    // Ctrl-C reaches this process alone, which stops the other in order.
    detached: true,
    // Nothing is inherited: HTTP_PROXY, for one, would send peers to a proxy they cannot reach.
    env: programEnvironment({ PATH: sealedPath, TMPDIR: directory }, {}),
  });
  let end: SealedNews['end'];
  child.on('message', (news: SealedNews) => {
    if (news.step) onStep(news.step);
    if (news.progress) onProgress?.(news.progress);
    end ??= news.end;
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
