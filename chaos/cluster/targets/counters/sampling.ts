/** Samples the coverage of members, and appends what is new to a file of this process. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';

import { getOrInsert } from '../../../../models/lookups';
import type { Cluster, RunningCluster } from '../target';
import { withOverrides } from '../clusterStart';
import { GoCounters } from './goCounters';

/** A member's counters end with its process, so it is sampled more often while it stops. */
const intervalsMs = { usual: 2_000, stopping: 10 };

/** The lines with which a file counts the processes, and those whose last counters were read. */
export const tallyLines = { started: 'started\n', read: 'read\n' };

class Collector {
  private readonly reached = new Set<string>();
  private readonly counters = new GoCounters((blocks) => this.append(blocks, 0));

  constructor(private readonly folder: string) {}

  sample(pid: number, isLast: boolean): void {
    try {
      const blocks = this.counters.reachedIn(pid);
      const fresh = blocks.filter((block) => !this.reached.has(block));
      this.append(fresh, 1);
      for (const block of fresh) this.reached.add(block);
      if (isLast && blocks.length > 0) this.write(tallyLines.read);
    } catch {
      // The member has just exited. If no sample ever succeeds, the report says so.
    }
  }

  private append(blocks: readonly string[], count: number): void {
    this.write(blocks.map((block) => `${block} ${count}\n`).join(''));
  }

  write(text: string): void {
    if (text !== '') appendFileSync(join(this.folder, String(process.pid)), text);
  }
}

const collectors = new Map<string, Collector>();

/** Each process writes the lines of a profile to its own file in the folder. */
export function withCoverage(cluster: Cluster, folder: string): Cluster {
  const collector = getOrInsert(collectors, folder, () => new Collector(folder));
  return {
    ...cluster,
    start: async (signal) => {
      collector.write(tallyLines.started.repeat(cluster.description.memberCount));
      return sampled(await cluster.start(signal), collector);
    },
    ...(cluster.flagChoices && { flagChoices: cluster.flagChoices.bind(cluster) }),
  };
}

function sampled(running: RunningCluster, collector: Collector): RunningCluster {
  const sample = (only?: string, isLast = false): void => {
    for (const { pid } of running.members().filter(({ name }) => name === (only ?? name)))
      if (pid !== undefined) collector.sample(pid, isLast);
  };
  const timer = setInterval(sample, intervalsMs.usual).unref();
  return withOverrides(running, {
    start: (...given) => {
      collector.write(tallyLines.started);
      return running.start(...given);
    },
    kill: (name) => {
      sample(name, true);
      return running.kill(name);
    },
    stop: (name, limitMs) => {
      sample(name);
      const quick = setInterval(sample, intervalsMs.stopping, name);
      setTimeout(() => clearInterval(quick), intervalsMs.usual).unref();
      return running.stop(name, limitMs).finally(() => clearInterval(quick));
    },
    [Symbol.asyncDispose]: async () => {
      clearInterval(timer);
      sample(undefined, true);
      await running[Symbol.asyncDispose]();
    },
  });
}
