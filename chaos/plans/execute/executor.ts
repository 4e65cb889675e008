/** Gives each case its cluster: a new one, a used one, or its own part of a live cluster. */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join, parse, resolve } from 'node:path';

import { ROOT } from '../../../src/etcd/kubernetes';
import type { TargetOptions } from '../../cluster/targets/makeTarget';
import { clientOf } from '../../cluster/targets/storeClient';
import { hasResponse } from '../../stage';
import { TargetError, type RunningCluster } from '../../cluster/targets/target';
import { panicInLog } from '../../cluster/targets/logs/logFiles';
import { tryListDirectory } from '../../../src/base/runtime/systemFiles';
import { settleAll } from '../../time/wait';
import { limitsOf, SECRET_FILE } from '../format/flags';
import { needsTraffic, type Plan } from '../format/plan';
import { LedgerExecutor, type ClusterUse, type LedgerOptions } from './ledgerExecutor';
import { keepLogs, noCounts, planAsRun, type CaseResult } from './caseResult';
import { AgedData } from './clusters/agedData';
import { ClusterPast } from './clusters/clusterPast';
import { CaseFailure, failureOfPanic } from './failure';
import { allowsReuse, clusterOptionsFor, transferMsOf } from './clusters/needs';
import { Pool } from './clusters/pool';
import type { CaseOptions } from './caseOptions';
import { runCase } from './runCase';
import { Execution, type Observer } from './execution';
import { Sender } from './sending/sender';
import { WireAudit } from './checking/wireAudit';
import { featuresOfCluster } from '../format/features';
import { describeCluster } from '../format/describe';

export interface ExecutorOptions extends LedgerOptions {
  /** The cluster that all cases share, if the run cannot start its own. */
  readonly live?: RunningCluster | undefined;
  /** Whether a new cluster has keys of its own, which the reads of a case must not see. */
  readonly hasOwnKeys?: boolean;
  /** The flags that every member has, whatever the plan says. Default none. */
  readonly fixedFlags?: readonly string[];
  /** The search that runs the cases, which has its own part of a live cluster. Default explore. */
  readonly search?: keyof typeof firstLeases | undefined;
}

export interface RunOptions
  extends Pick<CaseOptions, 'isKnown' | 'lastPhase' | 'soughtSymptom'>, ClusterUse {
  /** The responsive time after which something that should happen has failed. Default 20 s. */
  readonly patienceMs?: number;
  /** Runs the steps. Default: `runCase`, which judges them. */
  readonly runner?: typeof runCase;
  readonly observer?: Observer;
}

export const PATIENCE_MS = 20_000;
/** The keys of a case sort after all others, so that an open-ended range has only its own. */
const PREFIX = 'test/';
/** Searches that run side by side on a live cluster each have half of the run's lease ids. */
const firstLeases = { requests: 0n, explore: 1n << 24n };
const LEASES_PER_CASE = 256n;

export function prefixFor(isKubernetes: boolean): string {
  return isKubernetes ? ROOT : PREFIX;
}

interface OwnCluster extends AsyncDisposable {
  readonly cluster: RunningCluster;
  readonly past: ClusterPast;
}

export class Executor implements AsyncDisposable {
  private caseCount = 0;
  private readonly pool = new Pool<OwnCluster>();
  readonly ledgers: LedgerExecutor;
  private readonly agedData: AgedData;
  private readonly directoriesInUse = new Set<string>();

  constructor(readonly options: ExecutorOptions) {
    this.ledgers = new LedgerExecutor(options);
    this.agedData = new AgedData(options);
  }

  /** Runs a plan. Throws only if the run is stopped, or for a bug of ours. */
  async run(plan: Plan, options: RunOptions): Promise<CaseResult> {
    const { live, signal, search = 'explore' } = this.options;
    const number = ++this.caseCount;
    // The keys of a case sort after those of earlier ones, which an open-ended range would show.
    const folder = `${String(number).padStart(7, '0')}/`;
    if (live?.part !== undefined) {
      const firstLease =
        firstLeases[search] + ((LEASES_PER_CASE * BigInt(number)) % firstLeases.explore);
      const prefix = `${live.part.keyPrefix}${search}/${folder}`;
      return this.runOn(live, plan, options, prefix, live.part.leaseRoot + firstLease);
    }
    if (plan.cluster.ledger !== undefined) return this.ledgers.run(plan, options);
    const directory = join(this.options.directory, `case-${number}`);
    try {
      if (plan.cluster.aged)
        return await this.agedData.lend(plan.cluster.members, (copy) =>
          this.runOnNew(plan, options, directory, copy),
        );
      return await (options.mayReuse && allowsReuse(plan)
        ? this.runOnShared(plan, options, directory, PREFIX + folder)
        : this.runOnNew(plan, options, directory));
    } catch (error) {
      if (signal.aborted) throw error;
      if (error instanceof CaseFailure) return withoutSteps(plan, { failure: error.failure });
      if (!(error instanceof TargetError)) throw error;
      return failedStart(plan, error, join(directory, 'cluster'));
    } finally {
      if (!this.directoriesInUse.has(directory))
        await rm(directory, { recursive: true, force: true });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await settleAll(
      [this.pool, this.ledgers, this.agedData].map(async (one) => one[Symbol.asyncDispose]()),
    );
  }

  private async start(plan: Plan, directory: string, copy?: TargetOptions): Promise<OwnCluster> {
    const { makeCluster, signal } = this.options;
    const secretFile = resolve(directory, 'secret');
    const flags = (plan.cluster.flags ?? []).map((flag) => flag.replace(SECRET_FILE, secretFile));
    await mkdir(directory, { recursive: true });
    await writeFile(secretFile, 'the key that signs tokens in this test');
    const target = await makeCluster(directory, { ...clusterOptionsFor(plan), ...copy, flags });
    const cluster = await target.start(signal);
    this.directoriesInUse.add(directory);
    const remove = async (): Promise<void> => {
      this.directoriesInUse.delete(directory);
      await cluster[Symbol.asyncDispose]();
      await rm(directory, { recursive: true, force: true });
    };
    return { cluster, past: new ClusterPast(), [Symbol.asyncDispose]: remove };
  }

  private async runOnNew(
    plan: Plan,
    options: RunOptions,
    directory: string,
    copy?: TargetOptions,
  ): Promise<CaseResult> {
    await using own = await this.start(plan, directory, copy);
    const { keys, aged } = plan.cluster;
    const hasOtherKeys = keys !== undefined || aged || plan.steps.some(needsTraffic);
    const prefix =
      this.options.hasOwnKeys || hasOtherKeys ? prefixFor(this.options.isKubernetes) : '';
    const result = await this.runOn(own.cluster, plan, options, prefix);
    if (result.failure !== undefined && options.logDirectory)
      await keepLogs(own.cluster, options.logDirectory);
    return result;
  }

  /** The cluster is used again if all its members still have the same keys, and no lease. */
  private async runOnShared(
    plan: Plan,
    options: RunOptions,
    directory: string,
    prefix: string,
  ): Promise<CaseResult> {
    const key = clusterOptionsFor(plan);
    const used = this.pool.take(key);
    const own = used ?? (await this.start(plan, directory));
    let isFit = false;
    try {
      let stepsOnCluster: CaseResult['stepsOnCluster'];
      const runner: typeof runCase = async (_, execution, settings) => {
        const ran = await (options.runner ?? runCase)(plan, execution, settings);
        stepsOnCluster = own.past.add(planAsRun(plan, ran).steps, execution.sender.namespace);
        return ran;
      };
      const result = await this.runOn(own.cluster, plan, { ...options, runner }, prefix);
      const isHarmless = result.failure === undefined || result.failure.reply !== undefined;
      const isUsable = isHarmless && result.doubt === undefined && !own.past.isTooLong;
      isFit = isUsable && (await revokeLeases(own, result));
      return { ...result, isReused: used !== undefined, ...(used && { stepsOnCluster }) };
    } finally {
      await (isFit ? this.pool.give(key, own) : own[Symbol.asyncDispose]());
    }
  }

  private async runOn(
    cluster: RunningCluster,
    plan: Plan,
    options: RunOptions,
    prefix: string,
    leaseOffset = 0n,
  ): Promise<CaseResult> {
    const { live, isKubernetes, fixedFlags = [], signal } = this.options;
    const isLive = live !== undefined;
    const ownLimits = limitsOf([...fixedFlags, ...(plan.cluster.flags ?? [])]);
    const limits = isLive ? { ...ownLimits, compactsItself: true, hasSmallQuota: true } : ownLimits;
    const { runner = runCase, observer } = options;
    // `requests` names its own findings, Kubernetes reads few fields, and a live cluster may be
    // behind proxies that change the others.
    const isAudited = this.options.search !== 'requests' && !isKubernetes && !isLive;
    const audit = isAudited && !observer ? new WireAudit() : undefined;
    const client = clientOf(cluster, {}, (observer ?? audit)?.tap);
    try {
      const patienceMs = (options.patienceMs ?? PATIENCE_MS) + transferMsOf(plan);
      const sender = new Sender(client, prefix, leaseOffset, isKubernetes);
      const execution = new Execution(cluster, sender, signal, patienceMs, audit, observer);
      const store = { limits, isLive, isKubernetes, hasGaps: isLive || isKubernetes };
      const result = await runner(plan, execution, { ...options, ...store });
      // A case ends with its failure before it notices a stop, so that failure is real.
      if (result.failure === undefined) signal.throwIfAborted();
      return result;
    } finally {
      client.close();
    }
  }
}

function failedStart(plan: Plan, error: Error, logDirectory: string): CaseResult {
  const [failure] = tryListDirectory(logDirectory)
    .filter((file) => file.endsWith('.log'))
    .flatMap(
      (file) =>
        failureOfPanic(parse(file).name, panicInLog(join(logDirectory, file)), 'at its start') ??
        [],
    );
  return withoutSteps(plan, failure ? { failure } : { doubt: error.message.split('\n', 1)[0]! });
}

function withoutSteps(
  { cluster }: Plan,
  ending: Pick<CaseResult, 'failure' | 'doubt'>,
): CaseResult {
  return {
    ...ending,
    stepCount: 0,
    phase: 'steps',
    lines: [describeCluster(cluster)],
    used: new Set(featuresOfCluster(cluster)),
    counts: noCounts,
  };
}

/** Returns whether no lease is left, whose expiry would disturb a later case. */
async function revokeLeases({ cluster, past }: OwnCluster, { used }: CaseResult): Promise<boolean> {
  const client = clientOf(cluster);
  try {
    const list = await client.send({ f: 'leaseLeases', value: {} });
    if (list.type !== 'ok') return hasResponse(list) && !used.has('leases');
    const revocations = list.value.leases.map(
      (lease) => ({ f: 'leaseRevoke', value: { lease } }) as const,
    );
    past.steps.push(...revocations);
    return (await Promise.all(revocations.map((one) => client.send(one)))).every(hasResponse);
  } finally {
    client.close();
  }
}
