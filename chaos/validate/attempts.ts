/** Runs the probe of one row, with its own connection, keys and lease. */
import { withSteps, type ApiResult } from '../../reports';
import { HistoryRecorder } from '../../src/history';
import { MachineBusy, ResponsiveTime } from '../waits/clock';
import { hasResponse, type Stage } from '../stage';
import { RequestLog } from '../stage/requestLog';
import { traceOf } from '../stage/trace';
import { unsupportedReason } from '../targets/target';
import { RequestFailed, Untestable } from './assertions';
import type { Probe } from './probe';
import { ProbeContext, type Deviation, type WriteMode } from './probeContext';
import { collectingTap, type WireCall } from '../../src/client/wireTap';

export interface Attempt {
  readonly result: ApiResult;
  /** How the response differs, or why the request was rejected or not sent. */
  readonly how?: string;
  readonly dependents?: Deviation['dependents'];
  /** Set if the machine was too busy for a result. */
  readonly isBusy?: true;
  readonly plan?: ProbeContext['plan'];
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
  private count = 0;

  constructor(
    private readonly stage: Stage,
    public writeMode: WriteMode,
  ) {}

  /** Runs a probe. A freeze can expire its leases or its requests, so it is then run again. */
  async run(probe: Probe): Promise<Attempt> {
    for (let tries = 0; tries < BUSY_TRIES_MAX; tries++) {
      using time = new ResponsiveTime();
      const attempt = await this.runOnce(probe);
      const isDoubtful =
        time.wasBusy && !['works', 'differs', 'notTested'].includes(attempt.result);
      if (!isDoubtful || this.stage.signal.aborted) return attempt;
    }
    return attemptOf(new MachineBusy());
  }

  private async runOnce({ run, needs, source }: Probe): Promise<Attempt> {
    const { stage, writeMode } = this;
    const { part, access } = stage.cluster;
    const how = needs && unsupportedReason([needs], stage.target);
    if (how !== undefined) return { result: 'notTested', how };
    const number = ++this.count;
    const key = writeMode === 'kubernetes' ? `/registry/probe${number}s/` : `validate/${number}/`;
    // On a live cluster, lease ids are in the run's range.
    const leaseId = String((part?.leaseRoot ?? LEASE_ROOT_DEFAULT) + BigInt(number));
    // A request that blocks its connection must not block those of other rows.
    const calls: WireCall[] = [];
    const client = stage.connect({ tap: collectingTap((call) => calls.push(call)) });
    this.unansweredCount += 1;
    const recorder = new HistoryRecorder({ clock: stage.recordings.clock });
    new RequestLog().observe(client, recorder, stage.names);
    client.observe(({ f }) => (_, outcome) => {
      if (outcome.type === 'ok' && !(outcome.clusterId && outcome.memberId && outcome.raftTerm))
        this.headerless.add(f);
      if (hasResponse(outcome)) this.unansweredCount = 0;
    });
    const evidence = (): Pick<Attempt, 'plan' | 'lines'> => {
      const trace = traceOf(recorder.history(), [], { from: 0, namesMembers: false });
      return { plan: ctx.plan, lines: withSteps(trace).lines };
    };
    const settings = {
      source,
      writeMode,
      latencyMs: access.latency?.ms ?? 0,
      isLive: part !== undefined,
      hasLogin: access.login !== undefined,
      headerless: this.headerless,
    };
    const ctx = new ProbeContext(client, stage.storeKey(key), leaseId, settings);
    const wire = { calls, prefix: ctx.key };
    try {
      await run(ctx);
      return ctx.deviation
        ? { result: 'differs', ...ctx.deviation, wire }
        : { result: 'works', wire };
    } catch (error) {
      return { ...attemptOf(error as Error), ...evidence(), wire };
    } finally {
      client.close();
    }
  }
}

function attemptOf(error: Error): Attempt {
  if (error instanceof MachineBusy)
    return { result: 'notTested', how: error.message, isBusy: true };
  if (error instanceof Untestable) return { result: 'notTested', how: error.message };
  if (!(error instanceof RequestFailed)) return { result: 'wrong', how: error.message };
  // Our own client blocked this request to protect a live cluster; the store never saw it.
  if (error.reason === 'blocked') return { result: 'notTested', how: WITHHELD_REASON };
  return { result: error.isRejection ? 'unsupported' : 'noResponse', how: error.message };
}
