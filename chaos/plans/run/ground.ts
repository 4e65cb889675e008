/** Gives each case its cluster: a new one, or its own keys and leases in a live cluster. */
import { copyFile, mkdir, rm, writeFile } from 'node:fs/promises';
import { join, parse, resolve } from 'node:path';

import { sum } from '../../../src/basics/lists';
import { MIB } from '../../../src/basics/sizes';
import type { WireTap } from '../../../src/client/wireTap';
import { clientOf } from '../../storeClient';
import type { MakeCluster } from '../../stage';
import { TargetError, type RunningCluster } from '../../target';
import type { TargetOptions } from '../../targets/makeTarget';
import { tryListDirectory } from '../../targets/systemFiles';
import { limitsOf, SECRET_FILE } from '../format/flags';
import type { Plan } from '../format/plan';
import { describeCluster, featuresOfCluster } from '../format/traits';
import { failureInLog } from './failure';
import { runCase, type CaseOptions, type CaseResult } from './runCase';
import { Scene } from './scene';
import { Sender } from './sender';

export interface GroundOptions {
  readonly makeCluster: MakeCluster;
  /** The cluster that all cases share, if the run cannot start its own. */
  readonly live: RunningCluster | undefined;
  /** Whether a new cluster has keys of its own, which the reads of a case must not see. */
  readonly hasOwnKeys: boolean;
  /** The flags that every member has, whatever the plan says. */
  readonly fixedFlags: readonly string[];
  readonly isKubernetes: boolean;
  /** Where the members keep their data and logs. */
  readonly directory: string;
  readonly signal: AbortSignal;
}

export interface RunOptions extends Pick<CaseOptions, 'isKnown' | 'lastPhase'> {
  /** The responsive time after which something that should happen has failed. Default 20 s. */
  readonly patienceMs?: number;
  /** Where to keep the logs of the members if the case fails. Default: they are removed. */
  readonly logDirectory?: string;
  /** Runs the steps. Default: `runCase`, which judges them. */
  readonly runner?: typeof runCase;
  /** Sees every call of the case, in place of the cluster's transcript. */
  readonly tap?: WireTap;
}

export const PATIENCE_MS = 20_000;
const TRANSFER_MS_PER_MIB = 5_000;
/** The keys of a case sort after all others, so that an open-ended range has only its own. */
export const PREFIX = 'test/';
/** The random requests of `verify` use the lease ids below this one. */
const FIRST_LEASE = 1n << 24n;

/** Returns the options of the cheapest cluster that can run the plan. */
export function clusterOptionsFor({ cluster, steps }: Plan): TargetOptions {
  const has = (name: string): boolean => steps.some(({ f }) => f === name);
  return {
    memberCount: cluster.members,
    electionMs: cluster.members === 1 ? 100 : 500,
    // A case waits for most of its time, so idle members should tick as seldom as they can.
    electionTicks: 5,
    cheapHashes: true,
    cheapStarts: true,
    partitions: has('partition'),
    ...(has('upgrade') && { upgraded: 0 }),
    ...(has('power') && { disks: 'own' }),
    ...(cluster.tls === true && { tls: true }),
  };
}

/** A large response needs hundreds of round trips, and a busy runner delays each of them. */
export function transferMsOf({ steps }: Plan): number {
  const bytes = sum(steps.map((step) => ('padding' in step && step.padding) || 0));
  return TRANSFER_MS_PER_MIB * Math.floor(bytes / MIB);
}

export class Ground {
  private caseCount = 0;

  constructor(private readonly options: GroundOptions) {}

  /** Runs a plan. Throws only if the run is stopped, or for a bug of ours. */
  async run(plan: Plan, options: RunOptions): Promise<CaseResult> {
    const { live, makeCluster, signal, hasOwnKeys } = this.options;
    const number = ++this.caseCount;
    if (live?.part !== undefined) {
      const prefix = `${live.part.keyPrefix}explore/${number}/`;
      const leaseOffset = live.part.leaseRoot + FIRST_LEASE + 4n * BigInt(number);
      return this.runOn(live, plan, options, prefix, leaseOffset);
    }
    const directory = join(this.options.directory, `case-${number}`);
    const secretFile = resolve(directory, 'secret');
    const flags = (plan.cluster.flags ?? []).map((flag) => flag.replace(SECRET_FILE, secretFile));
    const hasOtherKeys =
      plan.cluster.keys !== undefined || plan.steps.some((step) => 'isUnderLoad' in step);
    try {
      await mkdir(directory, { recursive: true });
      await writeFile(secretFile, 'the key that signs tokens in this test');
      const target = await makeCluster(directory, { ...clusterOptionsFor(plan), flags });
      await using cluster = await target.start(signal);
      const prefix = hasOwnKeys || hasOtherKeys ? PREFIX : '';
      const result = await this.runOn(cluster, plan, options, prefix);
      if (result.failure !== undefined && options.logDirectory)
        await keepLogs(cluster, options.logDirectory);
      return result;
    } catch (error) {
      if (!(error instanceof TargetError) || signal.aborted) throw error;
      return failedStart(plan, error, join(directory, 'cluster'));
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  }

  private async runOn(
    cluster: RunningCluster,
    plan: Plan,
    options: RunOptions,
    prefix: string,
    leaseOffset = 0n,
  ): Promise<CaseResult> {
    const { live, isKubernetes, fixedFlags, signal } = this.options;
    const isLive = live !== undefined;
    const ownLimits = limitsOf([...fixedFlags, ...(plan.cluster.flags ?? [])]);
    const limits = isLive ? { ...ownLimits, compactsItself: true, hasSmallQuota: true } : ownLimits;
    const { runner = runCase, tap } = options;
    const access = { ...cluster.access, ...(tap && { tap }) };
    const client = clientOf({ members: () => cluster.members(), access });
    try {
      const patienceMs = (options.patienceMs ?? PATIENCE_MS) + transferMsOf(plan);
      const scene = new Scene(cluster, new Sender(client, prefix, leaseOffset), signal, patienceMs);
      const store = { limits, isLive, isKubernetes, hasGaps: isLive || isKubernetes };
      const result = await runner(plan, scene, { ...options, ...store });
      // A case ends with its failure before it notices a stop, so that failure is real.
      if (result.failure === undefined) signal.throwIfAborted();
      return result;
    } finally {
      client.close();
    }
  }
}

function failedStart({ cluster }: Plan, error: Error, logDirectory: string): CaseResult {
  const [failure] = tryListDirectory(logDirectory)
    .filter((file) => file.endsWith('.log'))
    .flatMap(
      (file) => failureInLog(parse(file).name, join(logDirectory, file), 'at its start') ?? [],
    );
  return {
    ...(failure ? { failure } : { doubt: error.message.split('\n', 1)[0]! }),
    stepCount: 0,
    phase: 'steps',
    lines: [describeCluster(cluster)],
    used: new Set(featuresOfCluster(cluster)),
    counts: { answered: 0, compared: 0, denied: 0 },
  };
}

async function keepLogs(cluster: RunningCluster, directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  for (const { name } of cluster.members()) {
    const log = cluster.log(name);
    if (log !== undefined) await copyFile(log, join(directory, `${name}.log`));
  }
}
