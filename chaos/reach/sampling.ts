/** Samples the coverage of members, and appends what is new to a file of this process. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';

import { getOrInsert } from '../../models/lookups';
import type { Cluster, RunningCluster } from '../target';
import { afterStart, withOverrides } from '../targets/clusterStart';
import { changedBlocks, type Diff } from './diff';
import { GoCounters } from './goCounters';

export interface Collection {
  /** Each process writes the lines of a profile to its own file in this folder. */
  readonly folder: string;
  readonly diff: Diff;
}

/** A member's counters end with its process, so it is sampled more often while it stops. */
const intervalsMs = { usual: 2_000, stopping: 10 };

class Collector {
  private readonly reached = new Set<string>();
  private readonly changed = new Set<string>();
  private readonly counters = new GoCounters((blocks) => {
    this.append(blocks, 0);
    for (const lines of changedBlocks(this.collection.diff, blocks).values())
      for (const block of [...lines.values()].flat()) this.changed.add(block);
  });

  constructor(private readonly collection: Collection) {}

  /** Returns the changed blocks that a process has reached. */
  sample(pid: number): readonly string[] {
    try {
      const blocks = this.counters.reachedIn(pid);
      const fresh = blocks.filter((block) => !this.reached.has(block));
      this.append(fresh, 1);
      for (const block of fresh) this.reached.add(block);
      return blocks.filter((block) => this.changed.has(block));
    } catch {
      // The member has just exited. If no sample ever succeeds, the report says so.
      return [];
    }
  }

  private append(blocks: readonly string[], count: number): void {
    const text = blocks.map((block) => `${block} ${count}\n`).join('');
    if (text !== '') appendFileSync(join(this.collection.folder, String(process.pid)), text);
  }
}

const collectors = new Map<string, Collector>();

export function withCoverage(
  cluster: Cluster,
  collection: Collection,
  onReached?: (blocks: readonly string[]) => void,
): Cluster {
  const collector = getOrInsert(collectors, collection.folder, () => new Collector(collection));
  return {
    ...afterStart(cluster, (running) => Promise.resolve(sampled(running, collector, onReached))),
    ...(cluster.flagChoices && { flagChoices: cluster.flagChoices.bind(cluster) }),
  };
}

function sampled(
  running: RunningCluster,
  collector: Collector,
  onReached?: (blocks: readonly string[]) => void,
): RunningCluster {
  const reached = new Set<string>();
  const sample = (only?: string): void => {
    for (const { pid } of running.members().filter(({ name }) => name === (only ?? name)))
      if (pid !== undefined) for (const block of collector.sample(pid)) reached.add(block);
  };
  const timer = setInterval(sample, intervalsMs.usual).unref();
  return withOverrides(running, {
    kill: (name) => {
      sample(name);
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
      sample();
      onReached?.([...reached]);
      await running[Symbol.asyncDispose]();
    },
  });
}
