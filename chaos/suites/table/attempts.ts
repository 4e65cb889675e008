/** Runs one row, with its own connection, keys and lease. */
import { withSteps, type ApiResult } from '../../../reports';
import { listed } from '../../../src/base/helpers/words';
import type { EtcdClient } from '../../../src/etcd/client';
import { bothTaps, collectingTap, type WireCall } from '../../../src/etcd/client/wireTap';
import { HistoryRecorder, type EtcdRequest } from '../../../src/history';
import { MachineBusy, ResponsiveTime } from '../../time/clock';
import { hasResponse, type Stage } from '../../stage';
import { RequestLog } from '../../stage/requestLog';
import { traceOf } from '../../stage/trace';
import { DELETIONS, testedTraitsOf, type Flaw } from '../../cluster/targets/flaws';
import { progressIntervalMsOf } from '../../cluster/targets/progressInterval';
import { unsupportedReason } from '../../cluster/targets/target';
import { Late, LeftOut, RequestFailed, SetUpFailed, Untestable } from './assertions';
import { Audit, type AuditedStep } from './audit';
import { mismatchesOfHistory, type Mismatch } from './mismatches';
import type { RowDefinition } from './rowDefinition';
import { RowContext, type Deviation, type WriteMode } from './rowContext';
import { layoutOf, readBack, writeNeighbours } from './surroundings';
import { tracingTap } from './wireTrace';

export interface Attempt {
  readonly result: ApiResult;
  /** How the response differs, or why the request was rejected or not sent. */
  readonly how?: string;
  readonly dependents?: Deviation['dependents'];
  readonly isUnrecorded?: Deviation['isUnrecorded'];
  /** Set if the machine was too busy for a result. */
  readonly isBusy?: true;
  /** Set if the missing response is one of a watch, at a member that serves reads. */
  readonly isLate?: true;
  /** Set if the row has waited longer than usual. */
  readonly isPatient?: boolean;
  /** Set if the row did not get beyond its set-up. */
  readonly isOfSetUp?: true;
  /** Set if it needs a trait that another row has shown to be broken. */
  readonly isLeftOut?: true;
  /** Set if a follower has rejected a request because it does not lead. */
  readonly isOfFollower?: true;
  /** The gRPC code of the error that has ended the row. */
  readonly code?: string | undefined;
  /** Where the store differs from the model. `owners.ts` decides which row that fails. */
  readonly mismatches?: readonly Mismatch[];
  /** The one for which the row is wrong. */
  readonly mismatch?: Mismatch;
  /** The requests that only one of the store and the model has rejected. */
  readonly disputes?: readonly Mismatch[];
  /** What a plan of the row would send, if the row did not work. */
  readonly steps?: readonly AuditedStep[];
  /** The traits of the requests that were sent. */
  readonly used?: readonly string[];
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
  /** What the rows leave out. */
  flaws: readonly Flaw[] = [];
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
    const layout = layoutOf(number, isKubernetes, this.isAwkward && !row.isPlan);
    const root = stage.storeKey(layout.root);
    const prefix = root + layout.folder;
    const neighbours = layout.neighbours.map((name) => root + name);
    // On a live cluster, lease ids are in the run's range.
    const leaseId = String((part?.leaseRoot ?? LEASE_ROOT_DEFAULT) + BigInt(number));
    const calls: WireCall[] = [];
    const trace: string[] = [];
    const recorder = new HistoryRecorder({ clock: stage.recordings.clock });
    const collecting = collectingTap((call) => calls.push(call));
    // A request that blocks its connection must not block those of other rows.
    using client = stage.connect({
      tap: this.isTraced ? bothTaps(tracingTap(trace), collecting) : collecting,
    });
    const audit = new Audit(root, isKubernetes, prefix);
    audit.leader = endpoint;
    const ctx = new RowContext(client, prefix, leaseId, {
      source: row.source,
      writeMode,
      latencyMs: access.latency?.ms ?? 0,
      isLive: part !== undefined,
      hasLogin: access.login !== undefined,
      headerless: this.headerless,
      progressMs: progressIntervalMsOf(stage.cluster),
      flaws: row.isPlan ? [] : this.flaws,
      endpoint,
      isPatient,
      calls,
      audit,
    });
    // The first observer stops a request that is left out, before the others have seen it.
    observeTraits(ctx);
    client.observe(audit.observer);
    this.countResponses(client);
    new RequestLog().observe(client, recorder, stage.names);
    // A record has only the row's own calls, so it does not depend on the neighbours.
    let ownCalls: readonly WireCall[] = calls;
    let attempt: Attempt;
    try {
      await writeNeighbours(ctx, neighbours);
      calls.length = 0;
      await row.run(ctx);
      ownCalls = [...calls];
      if (audit.latest > 0 && !row.isPlan) await readBack(ctx, neighbours);
      attempt = ctx.deviation ? { result: 'differs', ...ctx.deviation } : workingAttempt(ctx);
    } catch (error) {
      attempt = attemptOf(error as Error);
    }
    return {
      ...withEvidence(attempt, row, ctx, recorder),
      used: [...ctx.used],
      isPatient,
      ...(this.isTraced && { trace }),
      wire: { calls: row.isConcurrent ? [] : ownCalls, prefix },
    };
  }

  private countResponses(client: EtcdClient): void {
    this.unansweredCount += 1;
    client.observe(({ f }) => (_, outcome) => {
      if (outcome.type === 'ok' && !(outcome.clusterId && outcome.memberId && outcome.raftTerm))
        this.headerless.add(f);
      if (hasResponse(outcome)) this.unansweredCount = 0;
    });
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
    mismatch,
    dependents: undefined,
    isLate: undefined,
  };
}

function observeTraits(ctx: RowContext): void {
  ctx.client.observe((request) => {
    const traits = testedTraitsOf(request);
    if (traits.includes(DELETIONS)) ctx.audit.ignoresDeletions = !ctx.mayUse(DELETIONS);
    ctx.use(...traits.filter((trait) => trait !== DELETIONS));
    return () => undefined;
  });
}

/** Adds the mismatches and the requests, unless nothing is wrong. */
function withEvidence(
  attempt: Attempt,
  row: RowDefinition,
  ctx: RowContext,
  recorder: HistoryRecorder,
): Attempt {
  const { audit, isKubernetes, plan } = ctx;
  const history = recorder.history();
  const mismatches = [...mismatchesOfHistory(history, isKubernetes), ...audit.mismatches];
  const { disputes, steps, requests } = audit;
  const isRight = attempt.result === 'works' && mismatches.length === 0;
  if (isRight && !(row.isPlan && disputes.length > 0)) return attempt;
  // A plan asks for a status only to find a follower.
  const operations = history.operations.filter(
    ({ f }) => !row.isPlan || f !== 'Maintenance.Status',
  );
  const { lines } = withSteps(
    traceOf({ ...history, operations }, [], {
      from: 0,
      namesMembers: steps.some((step) => step.isAtFollower),
    }),
  );
  return { ...attempt, mismatches, disputes, steps, plan, requests, lines };
}

function workingAttempt({ leftOut }: RowContext): Attempt {
  const traits = listed([...leftOut].map((trait) => `"${trait}"`));
  return { result: 'works', ...(leftOut.size > 0 && { how: `tested without ${traits}` }) };
}

function attemptOf(error: Error): Attempt {
  if (error instanceof MachineBusy)
    return { result: 'notTested', how: error.message, isBusy: true };
  if (error instanceof Late) return { result: 'noResponse', how: error.message, isLate: true };
  if (error instanceof SetUpFailed)
    return { result: 'notTested', how: error.message, isOfSetUp: true, code: error.code };
  if (error instanceof LeftOut) return { result: 'notTested', how: error.message, isLeftOut: true };
  if (error instanceof Untestable) return { result: 'notTested', how: error.message };
  if (!(error instanceof RequestFailed)) return { result: 'wrong', how: error.message };
  // Our own client blocked this request to protect a live cluster; the store never saw it.
  if (error.reason === 'blocked') return { result: 'notTested', how: WITHHELD_REASON };
  const { isRejection, isInternal, isUnsupported, message: how, code } = error;
  if (!isRejection) return { result: 'noResponse', how };
  if (error.isOfFollower) return { result: 'wrong', how, isOfFollower: true };
  return {
    result: isInternal ? 'wrong' : 'unsupported',
    how,
    code: isUnsupported ? 'unimplemented' : code,
  };
}
