/** All commands, in the order of the help. Each command is loaded only when it is used. */
import type { Command } from 'commander';
import { preloadCached } from '../../runtime/command/compileCache';
import { requireMemberProcesses } from '../platform';

export interface CommandEntry {
  readonly name: string;
  /** The heading under which the help lists the command. */
  readonly audience: string;
  readonly summary: string;
  readonly load: () => Command;
}

function notOnWindows(command: Command): Command {
  return command.hook('preAction', requireMemberProcesses);
}

/* oxlint-disable typescript/no-require-imports -- loaded lazily, on purpose */
type Loader<Name extends string> = Record<Name, () => Command>;

export const commands: readonly CommandEntry[] = [
  {
    name: 'verify',
    audience: 'Test a store',
    summary: 'test a store with requests, workloads and faults',
    load: () => (require('./verify') as Loader<'verifyCommand'>).verifyCommand(),
  },
  {
    name: 'chaos',
    audience: 'Test a store',
    summary: 'run long fault scenarios: kill, partition, lag, memory and more',
    load: () => (require('./chaos') as Loader<'chaosCommand'>).chaosCommand(),
  },
  {
    name: 'validate',
    audience: 'Test a store',
    summary: 'show which calls and options of the etcd API a store supports',
    load: () => (require('./validate') as Loader<'validateCommand'>).validateCommand(),
  },
  {
    name: 'check',
    audience: 'Test a store',
    summary: 'check recorded histories, including those of other tools',
    load: () => {
      // Set V8's optimizer flags before the command's modules load, so that they apply to all.
      (require('../../runtime/optimizeLater') as { optimizeLater(): void }).optimizeLater();
      return (require('./check') as Loader<'checkCommand'>).checkCommand();
    },
  },
  {
    name: 'report',
    audience: 'Test a store',
    summary: 'show a stored run, merge runs, or summarize nightly runs',
    load: () => (require('./report') as Loader<'reportCommand'>).reportCommand(),
  },
  {
    name: 'advise',
    audience: 'Operate etcd',
    summary: 'check the health and memory of a live etcd, and suggest fixes',
    load: () => (require('./advise') as Loader<'adviseCommand'>).adviseCommand(),
  },
  {
    name: 'rehearse',
    audience: 'Operate etcd',
    summary: 'test an etcd upgrade on a copy of your data',
    load: () =>
      notOnWindows((require('./rehearse') as Loader<'rehearseCommand'>).rehearseCommand()),
  },
  {
    name: 'compare',
    audience: 'Operate etcd',
    summary: 'compare the resource use of two stores under the same load',
    load: () => (require('./compare') as Loader<'compareCommand'>).compareCommand(),
  },
  {
    name: 'worker',
    audience: 'Run tests for days',
    summary: 'run jobs for hours or days, alone or as part of a fleet',
    load: () => (require('./worker') as Loader<'workerCommand'>).workerCommand(),
  },
  {
    name: 'fleet',
    audience: 'Run tests for days',
    summary: 'distribute jobs to many workers, and show their status',
    load: () => (require('./fleet') as Loader<'fleetCommand'>).fleetCommand(),
  },
  {
    name: 'serve',
    audience: 'Run the reference store',
    summary: 'run a member of the reference store',
    load: () => {
      for (const name of ['@grpc/grpc-js', './serveBundle']) preloadCached(require.resolve(name));
      try {
        preloadCached(require.resolve('lmdb'));
      } catch {
        // A member that needs LMDB loads it again, and then explains why it has no binary.
      }
      return notOnWindows((require('./serveBundle') as Loader<'serveCommand'>).serveCommand());
    },
  },
  {
    name: 'restore',
    audience: 'Run the reference store',
    summary: 'create a data directory for a new cluster from a saved snapshot',
    load: () => notOnWindows((require('./restore') as Loader<'restoreCommand'>).restoreCommand()),
  },
  {
    name: 'simulate',
    audience: 'Develop raft-crucible',
    summary: 'simulate the reference store, or your Go node, under faults',
    load: () => (require('./simulate') as Loader<'simulateCommand'>).simulateCommand(),
  },
  {
    name: 'replay',
    audience: 'Develop raft-crucible',
    summary: 'replay a simulator failure, step by step',
    load: () => (require('./replay') as Loader<'replayCommand'>).replayCommand(),
  },
  {
    name: 'mutants',
    audience: 'Develop raft-crucible',
    summary: 'inject known bugs into the reference store, to test the checks',
    load: () => (require('./mutants') as Loader<'mutantsCommand'>).mutantsCommand(),
  },
];
