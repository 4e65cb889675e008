/**
 * Keeps a case checked where the sequential model cannot follow it. It records the requests of the
 * plan and of the traffic, watches their keys, and has the replay check both.
 */
import { findingKinds } from '../../../models';
import { rangeOfAllKeys } from '../../../models/oracle/requests';
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import type { RangeOutput, RequestOf } from '../../../src/history';
import { objectList } from '../draw/requests';
import { hasFault, isUnderLoad, needsTraffic, type Step } from '../format/plan';
import type { Members } from './members';
import type { Model } from './checking/model';
import {
  hasWritten,
  isKeyRequest,
  isServedKeyRequest,
  recordingAt,
  type Recorded,
  type Recording,
} from './checking/replay/recording';
import { replay } from './checking/replay/replay';
import type { ModelOptions } from './checking/responses';
import { SETTLE_MS } from './checking/watchAudit';
import { REQUEST_MS, type Execution } from './execution';
import { CaseFailure, type Failure, type KnownFailures } from './failure';
import { Progress } from './probing/progress';
import { ChangeWatches } from './sending/changeWatches';
import { isAnswer } from './checking/reply';
import { CREATED_FOLDER } from './sending/traffic/collisions';
import { Traffic } from './sending/traffic/traffic';
import { TrafficStore } from './sending/traffic/trafficStore';

/** The sequential model reports this, and it changes nothing that a race could. */
const ofKeysOnly = ['keys-only-lease:range', 'keys-only-lease:txn'] as const;
/** Stored plans may name the rule that checked a plan's requests before the replay did. */
const ofFormerRule = { formerSymptom: 'rule:single-keys' } as const;

export class Concurrency implements AsyncDisposable {
  readonly store: TrafficStore;
  readonly traffic: Traffic;
  readonly progress: Progress;
  /** How many responses the replay has found right, of the plan and of the traffic. */
  comparedCount = 0;
  private readonly exchanges: Recorded[] = [];
  private readonly watches: ChangeWatches;
  private readonly allKeys: RequestOf<'range'>;
  private isWatching = false;
  /** When the first step began whose effects on the keys of the plan cannot be followed. */
  private followedUntilMs = Infinity;
  private answeredAtCheck: number | undefined;

  constructor(
    private readonly execution: Execution,
    private readonly members: Members,
    private readonly model: Model,
  ) {
    const { sender } = execution;
    this.store = new TrafficStore(execution, members);
    this.traffic = new Traffic(execution, members, this.store);
    this.progress = new Progress(execution, members, this.store, model.options.limits);
    // The replay recognizes the reads that this object makes, so it must be one of its own.
    const allKeys = (this.allKeys = { ...(sender.isKubernetes ? objectList : rangeOfAllKeys) });
    const isHealthy = (member: number): boolean => members.isHealthy(member);
    this.watches = new ChangeWatches(execution, { sender, allKeys, isHealthy });
  }

  /** How many responses the traffic got before the last check, or up to now without one. */
  get answeredCount(): number {
    return this.answeredAtCheck ?? this.store.answeredCount;
  }

  /** Records a request of the plan. */
  readonly record = (exchange: Recorded): void => {
    if (!this.model.options.isLive) this.exchanges.push(exchange);
  };

  /** Begins the traffic if these steps are the first to need it, and leaves a lease for a fault. */
  async prepare(group: readonly Step[]): Promise<void> {
    const { store, members, traffic, progress } = this;
    if (!this.canFollowPlan)
      this.followedUntilMs = Math.min(this.followedUntilMs, performance.now());
    if (!store.hasBegun && group.some(needsTraffic)) {
      if (members.serving.length === 0) await members.recover();
      this.model.beginGaps();
      await store.begin(members.serving[0]!, true);
    }
    if (traffic.hasLeases && group.some(hasFault)) await progress.leaveMarker();
  }

  /** Runs the work of a step, beside the traffic if the step asks for that. */
  underLoad(step: Step, work: () => Promise<void>): Promise<void> {
    return isUnderLoad(step) ? this.traffic.around(work) : work();
  }

  /** From now on, watches tell the replay what the plan's writes without a response have done. */
  async watchPlan(): Promise<void> {
    const [member] = this.members.serving;
    if (this.isWatching || member === undefined || !this.canFollowPlan) return;
    const revision = await this.readPlanKeys(member);
    if (revision === undefined) return;
    this.isWatching = true;
    this.watches.startAfter(Math.max(1, revision));
  }

  /** Lets the watches catch up, and reads all keys, so that the last responses can be checked. */
  async complete(): Promise<void> {
    const { execution, members, store, progress } = this;
    if (store.hasBegun) {
      await progress.expect({ when: 'after the last step' });
      await progress.expectEvents({ when: 'after the last step' });
      for (const member of members.serving) await this.assertCreationsKept(member);
    }
    if (!this.isWatching || !this.canFollowPlan) return;
    const written = this.exchanges
      .filter(isServedKeyRequest)
      .filter((one) => hasWritten(one, execution.sender.isKubernetes))
      .reduce((newest, { reply }) => Math.max(newest, reply.revision), 0);
    const isBehind = (): boolean => this.watches.positions.every((one) => one.revision < written);
    // The plan's own watches are judged for being late. Here that only leaves responses unchecked.
    await execution.problemAfterWait(() => (isBehind() ? 'late' : undefined), SETTLE_MS);
  }

  /** Ends the case if a recording has a violation that is not known. */
  check(isKnown: KnownFailures['isKnown']): void {
    const { options } = this.model;
    const whole = {
      allKeys: this.allKeys,
      exchanges: this.exchanges,
      watches: this.watches.recorded,
    };
    const ofPlan = recordingAt(whole, this.followedUntilMs);
    const ofTraffic = this.store.recording;
    const ignores = [...(options.ignores ?? []), ...ofKeysOnly];
    this.comparedCount = 0;
    this.answeredAtCheck = this.store.answeredCount;
    const isOpen = ({ request, reply, isCompared }: Recorded): boolean =>
      isKeyRequest(request) && isAnswer(reply) && !isCompared;
    if (ofPlan.exchanges.some(isOpen)) this.replay(ofPlan, options, isKnown, ofFormerRule);
    if (this.store.hasBegun) this.replay(ofTraffic, { ...options, ignores }, isKnown);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.watches, this.store].map((one) => one[Symbol.asyncDispose]()));
  }

  /** A raw call may write outside the prefix of a plan, and an altered file is no write at all. */
  private get canFollowPlan(): boolean {
    const { execution } = this;
    const mayEscape = execution.uses('calls') && execution.sender.prefix !== '';
    return !mayEscape && !execution.uses('tampering') && !this.model.options.isLive;
  }

  private replay(
    recording: Recording,
    options: ModelOptions,
    isKnown: KnownFailures['isKnown'],
    names: Partial<Failure> = {},
  ): void {
    const { violations, checkedCount } = replay(recording, options);
    this.comparedCount += checkedCount;
    const violation = violations
      .map(({ failure, lines }) => ({ failure: { ...failure, ...names }, lines }))
      .find(({ failure }) => !isKnown(failure));
    if (violation === undefined) return;
    const line = this.execution.lines.push(...violation.lines) - 1;
    throw new CaseFailure({ ...violation.failure, line });
  }

  private async readPlanKeys(member: number): Promise<number | undefined> {
    const { execution, allKeys: request } = this;
    const startMs = performance.now();
    const reply = await execution.sendPlanned(member, request, REQUEST_MS);
    const times = { startMs, endMs: performance.now() };
    const source = { user: ROOT_ROLE, member: execution.names[member]!, step: request };
    this.record({ request, reply, ...times, ...source, isCompared: true });
    return reply.type === 'served' ? reply.revision : undefined;
  }

  /** A loss also breaks the order of the revisions, but it deserves its own name. */
  private async assertCreationsKept(member: number): Promise<void> {
    const { execution, store } = this;
    // A raw call may delete any key.
    if (execution.uses('calls')) return;
    const created = store.recording.exchanges
      .filter(isServedKeyRequest)
      .filter((one) => hasWritten(one, execution.sender.isKubernetes))
      .flatMap(({ request }) => (request.f === 'txn' && request.value.compare[0]?.key) || [])
      .filter((key) => key.startsWith(CREATED_FOLDER));
    const reply = await store.readAll(member, execution.patienceMs);
    if (reply.type === 'lost' || (reply.type === 'void' && !reply.isUnsupported))
      throw new Error(`the keys of the traffic could not be read: ${reply.error}`);
    // An alarm may forbid all reads.
    if (reply.type !== 'served') return;
    const keys = new Set((reply.value as RangeOutput).kvs.map(({ key }) => key));
    const missing = created.filter((key) => !keys.has(key));
    if (missing.length === 0) return;
    throw new CaseFailure({
      kind: findingKinds.missing,
      symptom: 'missing-writes',
      expected: `all ${created.length} acknowledged keys of the other clients`,
      actual: `${execution.names[member]} lacks ${missing.length} of them, such as "${missing[0]}"`,
    });
  }
}
