/** Finds the runs of a job that produced no verdict, so that a report does not look complete. */
import type { Shard } from '../../src/base/helpers/shard';
import type { MissingRun } from './runReport';

interface ShardedRun {
  readonly label: string;
  readonly shard?: Shard | undefined;
}

/** Describes a run without a verdict: by its shard, or else by `name`. */
export function missingRun({ label, shard }: ShardedRun, name = ''): Required<MissingRun> {
  return { name: shard ? `part ${shard.index} of ${shard.count}` : name, target: label };
}

/** Returns the missing shards of every job that has at least one shard among the runs. */
export function missingShards(runs: readonly ShardedRun[]): readonly Required<MissingRun>[] {
  const jobs = Map.groupBy(runs, ({ label, shard }) => `${label} ${shard?.count}`);
  return [...jobs.values()].flatMap((job) => {
    const [label, count] = [job[0]!.label, job[0]!.shard?.count ?? 0];
    return Array.from({ length: count }, (_, i) => i + 1)
      .filter((index) => !job.some(({ shard }) => shard?.index === index))
      .map((index) => missingRun({ label, shard: { index, count } }));
  });
}
