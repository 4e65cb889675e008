/** All commands, in the order of the help. Each command is loaded only when it is used. */
import type { Command } from 'commander';
import { preloadCached } from '../../base/runtime/command/compileCache';
import { requireMemberProcesses } from '../platform';

export interface CommandEntry {
  readonly name: string;
  /** The heading under which the help lists the command. */
  readonly audience: string;
  readonly summary: string;
  readonly load: () => Command;
}

const summariesByAudience: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Test a store': {
    verify: 'test a store with requests, workloads and faults',
    chaos: 'run long tests with faults: kill, partition, lag, memory and more',
    validate: 'make a conformance table: what works of the etcd API, and what does not',
    check: 'check recorded histories, including those of other tools',
    replay: 'run the plan of a finding again',
    report: 'show the latest run, merge runs, or summarize nightly runs',
  },
  'Operate etcd': {
    nightly: 'test a backup, a live cluster and a build, and post the result',
    advise: 'check the health and memory of a live etcd, and suggest fixes',
    rehearse: 'test a recovery or an upgrade on a copy of your data',
    compare: 'compare the resource use of two stores under the same load',
  },
  'Run tests for days': {
    worker: 'run jobs for hours or days, alone or as part of a fleet',
    fleet: 'distribute jobs to many workers, and show their status',
  },
  'Run the reference store': {
    serve: 'run a member of the reference store',
    restore: 'create a data directory for a new cluster from a saved snapshot',
  },
  'Develop raft-crucible': {
    simulate: 'simulate the reference store, or your Go node, under faults',
    mutants: 'inject known bugs into the reference store, to test the checks',
  },
};

const notOnWindows = ['nightly', 'rehearse', 'serve', 'restore'];

/** Loads the bundle of a member from its compile cache, and returns the command's module. */
function preloadMember(): string {
  preloadCached(require.resolve('./serveBundle'));
  return './serveBundle';
}

/** Builds a command with the function `NAMECommand` of the file `NAME.ts` in this folder. */
function load(name: string): Command {
  const path = name === 'serve' ? preloadMember() : `./${name}`;
  // oxlint-disable-next-line typescript/no-require-imports -- loaded lazily, on purpose
  const command = (require(path) as Record<string, () => Command>)[`${name}Command`]!();
  return notOnWindows.includes(name) ? command.hook('preAction', requireMemberProcesses) : command;
}

export const commands: readonly CommandEntry[] = Object.entries(summariesByAudience).flatMap(
  ([audience, summaries]) =>
    Object.entries(summaries).map(([name, summary]) => {
      return { name, audience, summary, load: () => load(name) };
    }),
);
