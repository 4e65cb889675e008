/** Runs one row, with its own connection, keys and lease. */
import { withSteps, type ApiResult } from '../../../reports';
import type { EtcdClient } from '../../../src/etcd/client';
import {
  bothTaps,
  collectingTap,
  type WireCall,
  type WireTap,
} from '../../../src/etcd/client/wireTap';
import { HistoryRecorder, type EtcdRequest } from '../../../src/history';
import { MachineBusy, ResponsiveTime } from '../../time/clock';
import { hasResponse, type Stage } from '../../stage';
import { RequestLog } from '../../stage/requestLog';
import { traceOf } from '../../stage/trace';
import { unsupportedReason } from '../../cluster/targets/target';
import { Late, RequestFailed, SetUpFailed, Untestable } from './assertions';
import { Audit } from './audit';
import type { Mismatch } from './mismatches';
import type { RowDefinition } from './rowDefinition';
import { RowContext, type Deviation, type WriteMode } from './rowContext';
import { layoutOf, readBack, writeNeighbours } from './surroundings';
import { tracingTap } from './wireTrace';

export interface Attempt {
  readonly result: ApiResult;
  /** How the response differs, or why the request was rejected or not sent. */
  readonly how?: string;
  readonly dependents?: Deviation['dependents'];
  /** Set if the machine was too busy for a result. */
  readonly isBusy?: true;
  /** Set if the missing response is one of a watch, at a member that serves reads. */
  readonly isLate?: true;
  /** Set if the row did not get beyond its set-up. */
  readonly isOfSetUp?: true;
  /** The gRPC code of the error that has ended the row. */
  readonly code?: string | undefined;
  /** Where the store differs from the model. `blame.ts` decides which row that fails. */
  readonly mismatches?: readonly Mismatch[];
  /** All messages, if the attempts are traced. */
  readonly trace?: readonly string[];
  readonly plan?: RowContext['plan'];
  /** The requests about keys and leases, if the row did not work. */
  readonly requests?: readonly EtcdRequest[];
  /** The requests and their responses, if the row did not work. */
  readonly lines?: readonly string[];
  /** The calls as they were on the wire, and the prefix of their keys. */
  readonly wire?: { readonly calls: readonly WireCall[]; readonly prefix: string };
}

const WITHHELD_REASON = 'on a live cluster, requests may touch only the keys of this run';
const BUSY_TRIES_MAX = 3;
const LEASE_ROOT_DEFAULT = 1_000n;

export class Attempts {
  /** How many attempts have begun since the store last responded to any request. */
  unansweredCount = 0;
  /** The calls whose header has lacked an id or the term. */
  readonly headerless = new Set<string>();
  /** Whether rows run among awkward keys. */
  isAwkward = false;
  isTraced = false;
  private leader = 0;
  private count = 0;

  constructor(
    private readonly stage: Stage,
    public writeMode: WriteMode,
  ) {}

  /** Runs a row. A freeze can expire its leases or its requests, so it is then run again. */
  async run(row: RowDefinition, isPatient = false): Promise<Attempt> {
    for (let tries = 0; tries < BUSY_TRIES_MAX; tries++) {
      using time = new ResponsiveTime();
      const attempt = await this.runOnce(row, isPatient);
      const isDoubtful =
        time.wasBusy &&
        (attempt.isOfSetUp || !['works', 'differs', 'notTested'].includes(attempt.result));
      if (!isDoubtful || this.stage.signal.aborted) return attempt;
    }
    return attemptOf(new MachineBusy());
  }

  private async runOnce(row: RowDefinition, isPatient: boolean): Promise<Attempt> {
    const { stage, writeMode } = this;
    const { part, access } = stage.cluster;
    const how = row.needs && unsupportedReason([row.needs], stage.target);
    if (how !== undefined) return { result: 'notTested', how };
    const endpoint = await this.findLeader();
    const number = ++this.count;
    const isKubernetes = writeMode === 'kubernetes';
    const layout = layoutOf(number, isKubernetes, this.isAwkward);
    const root = stage.storeKey(layout.root);
    const prefix = root + layout.folder;
    const neighbours = layout.neighbours.map((name) => root + name);
    // On a live cluster, lease ids are in the run's range.
    const leaseId = String((part?.leaseRoot ?? LEASE_ROOT_DEFAULT) + BigInt(number));
    const calls: WireCall[] = [];
    const trace: string[] = [];
    const recorder = new HistoryRecorder({ clock: stage.recordings.clock });
    const collecting = collectingTap((call) => calls.push(call));
    using client = this.connect(
      this.isTraced ? bothTaps(tracingTap(trace), collecting) : collecting,
    );
    const audit = new Audit(root, isKubernetes, prefix);
    client.observe(audit.observer);
    new RequestLog().observe(client, recorder, stage.names);
    const ctx = new RowContext(client, prefix, leaseId, {
      source: row.source,
      writeMode,
      latencyMs: access.latency?.ms ?? 0,
      isLive: part !== undefined,
      hasLogin: access.login !== undefined,
      headerless: this.headerless,
      endpoint,
      isPatient,
      calls,
      audit,
    });
    // A record has only the row's own calls, so it does not depend on the neighbours.
    let ownCalls: readonly WireCall[] = calls;
    let attempt: Attempt;
    try {
      await writeNeighbours(ctx, neighbours);
      calls.length = 0;
      await row.run(ctx);
      ownCalls = [...calls];
      if (audit.hasWrites) await readBack(ctx, neighbours);
      attempt = ctx.deviation ? { result: 'differs', ...ctx.deviation } : { result: 'works' };
    } catch (error) {
      attempt = { ...attemptOf(error as Error), plan: ctx.plan };
    }
    const { mismatches } = audit;
    const steps = () => traceOf(recorder.history(), [], { from: 0, namesMembers: false });
    const isClean = attempt.result === 'works' && mismatches.length === 0;
    return {
      ...attempt,
      ...(!isClean && { mismatches, requests: audit.requests, lines: withSteps(steps()).lines }),
      ...(this.isTraced && { trace }),
      wire: { calls: row.isConcurrent ? [] : ownCalls, prefix },
    };
  }

  /** A request that blocks its connection must not block those of other rows. */
  private connect(tap: WireTap): EtcdClient {
    const client = this.stage.connect({ tap });
    this.unansweredCount += 1;
    client.observe(({ f }) => (_, outcome) => {
      if (outcome.type === 'ok' && !(outcome.clusterId && outcome.memberId && outcome.raftTerm))
        this.headerless.add(f);
      if (hasResponse(outcome)) this.unansweredCount = 0;
    });
    return client;
  }

  /** A restart may have moved the leadership since the last row. */
  private async findLeader(): Promise<number> {
    const { names, cluster } = this.stage;
    if (names.length === 1 || !cluster.capabilities.has('leader')) return 0;
    const name = await cluster.leader();
    if (name !== undefined) this.leader = names.indexOf(name);
    return this.leader;
  }
}

/** Makes a row wrong for a mismatch, unless it has failed for a reason of its own. */
export function withMismatch<One extends Attempt>(attempt: One, mismatch?: Mismatch): One {
  if (mismatch === undefined || attempt.result === 'wrong') return attempt;
  return {
    ...attempt,
    result: 'wrong',
    how: mismatch.how,
    dependents: undefined,
    isLate: undefined,
  };
}

function attemptOf(error: Error): Attempt {
  if (error instanceof MachineBusy)
    return { result: 'notTested', how: error.message, isBusy: true };
  if (error instanceof Late) return { result: 'noResponse', how: error.message, isLate: true };
  if (error instanceof SetUpFailed)
    return { result: 'notTested', how: error.message, isOfSetUp: true, code: error.code };
  if (error instanceof Untestable) return { result: 'notTested', how: error.message };
  if (!(error instanceof RequestFailed)) return { result: 'wrong', how: error.message };
  // Our own client blocked this request to protect a live cluster; the store never saw it.
  if (error.reason === 'blocked') return { result: 'notTested', how: WITHHELD_REASON };
  const { isRejection, isInternal, isUnsupported, message: how, code } = error;
  if (!isRejection) return { result: 'noResponse', how };
  return {
    result: isInternal ? 'wrong' : 'unsupported',
    how,
    code: isUnsupported ? 'unimplemented' : code,
  };
}
