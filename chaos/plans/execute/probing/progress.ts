/**
 * Checks that each member of a healthy quorum delivers events, expires leases, and serves writes
 * and reads.
 *
 * A request can end a hang, so only one kind of progress is judged at a time. Those that need no
 * request come first.
 */
import { findingKinds } from '../../../../models';
import { listed } from '../../../../src/base/helpers/words';
import { create, get } from '../../../../src/etcd/kubernetes/requests';
import { op, type RangeOutput } from '../../../../src/history';
import { waitForService, type ServiceProbe } from '../../../time/service';
import type { Limits } from '../../format/flags';
import { kinds } from '../../format/kinds';
import type { ProgressKind } from '../../format/symptoms';
import { emptyWrite, type Members, type Moment } from '../members';
import { REQUEST_MS, type Execution } from '../execution';
import { CaseFailure, type Failure } from '../failure';
import { isAnswer, type Reply } from '../checking/reply';
import { creation, KEYS } from '../sending/traffic/collisions';
import type { TrafficStore } from '../sending/traffic/trafficStore';

/** A key whose lease nobody renews. */
interface Marker {
  readonly key: string;
  readonly revision: number;
  readonly ttlMs: number;
}

/** A member that has not made some progress in time. */
interface Laggard {
  readonly member: number;
  readonly detail: string;
  /** When the last request for it was sent, and how long it has been waited for. */
  readonly sinceMs: number;
  readonly waitedMs: number;
}

type Judged = readonly number[];
type Named = Pick<Failure, 'kind' | 'symptom' | 'request'>;

/** With this step, a case probes leases without any fault. */
export const leasedPut = op.put('a', '1', { lease: '1' });

const names: Readonly<Record<ProgressKind, Named>> = {
  events: { kind: findingKinds.stalled, symptom: 'watch:stalled' },
  expiry: { kind: findingKinds.noExpiry, symptom: 'no-expiry', request: leasedPut },
  writes: { kind: kinds.broken, symptom: 'no-response:txn' },
  reads: { kind: findingKinds.hang, symptom: 'no-reads' },
};
const noGrant: Named = {
  kind: kinds.broken,
  symptom: 'no-response:leaseGrant',
  request: leasedPut,
};

const texts: Readonly<Record<ProgressKind, readonly [actual: string, expected: string]>> = {
  events: ['delivered no further event', 'the events of all acknowledged writes'],
  expiry: ['showed no expiry of a lease', 'the key is deleted'],
  writes: ['served no write', 'a response'],
  reads: ['served no read', 'a response'],
};

/** A lease that takes longer to expire is not waited for. */
const TTL_MS_MAX = 10_000;
/** A member that has failed one check gets this share of the time to show that it serves reads. */
const SECOND_WAIT_SHARE = 0.25;
/** With less, a busy machine would blame a hang on the client that left after its real cause. */
const SHORT_WAIT_SHARE = 0.15;

export class Progress {
  /** Whether the alarms that the steps may have raised are disarmed. */
  isDisarmed = false;
  private marker: Marker | undefined;

  constructor(
    private readonly execution: Execution,
    private readonly members: Members,
    private readonly store: TrafficStore,
    private readonly limits: Limits,
  ) {}

  /** Under an alarm, a store may rightly reject requests and keep its leases. */
  private get mayHaveAlarm(): boolean {
    return !this.isDisarmed && this.execution.uses('alarms', 'quota', 'calls', 'tampering');
  }

  /** Writes a key with a short lease, whose expiry the next check waits for. */
  async leaveMarker(): Promise<void> {
    const { store } = this;
    const [member] = this.members.serving;
    if (member === undefined || this.marker !== undefined || this.mayHaveAlarm) return;
    const [laggard] = await this.laggards([member], async (_, timeoutMs) => {
      const grant = await store.grant(member, timeoutMs);
      if ('type' in grant) return problemOf(grant, this.limits.hasSmallQuota);
      const key = `${KEYS}events/marker-${store.unique()}`;
      const put = await store.send(create(key, '1', grant.lease), member, timeoutMs);
      if (put.type === 'served' && grant.ttlMs <= TTL_MS_MAX)
        this.marker = { key, revision: put.revision, ttlMs: grant.ttlMs };
      // On a busy machine, the lease may expire before it gets its key.
      return put.type === 'rejected' ? undefined : problemOf(put, true);
    });
    if (laggard !== undefined)
      throw await this.failureOf('writes', [laggard], { when: 'with a lease' }, noGrant);
  }

  /** Ends the case unless each serving member makes every kind of progress. */
  async expect(moment: Moment): Promise<void> {
    const { serving } = this.members;
    if (serving.length === 0 || (!this.store.hasBegun && moment.first === undefined)) return;
    const ofRequests = ['reads', 'writes'] as const;
    const inOrder = moment.first === 'writes' ? ofRequests.toReversed() : ofRequests;
    for (const kind of ['events', 'expiry', ...inOrder] as const) {
      const laggards = await this.laggardsIn(kind, serving);
      if (laggards.length > 0) throw await this.failureOf(kind, laggards, moment);
    }
  }

  /** Ends the case unless the watches deliver the events of the latest writes too. */
  async expectEvents(moment: Moment): Promise<void> {
    const laggards = await this.laggardsIn('events', this.members.serving);
    if (laggards.length > 0) throw await this.failureOf('events', laggards, moment);
  }

  /** Whether all members serve and deliver events within a short wait. This is no verdict. */
  async isMadeSoon(): Promise<boolean> {
    const limitMs = SHORT_WAIT_SHARE * this.execution.patienceMs;
    for (const kind of ['events', 'writes', 'reads'] as const)
      if ((await this.laggardsIn(kind, this.members.serving, limitMs)).length > 0) return false;
    return true;
  }

  private async laggardsIn(
    kind: ProgressKind,
    judged: Judged,
    limitMs?: number,
  ): Promise<readonly Laggard[]> {
    const { marker } = this;
    const { writtenRevision } = this.store;
    switch (kind) {
      case 'events':
        return this.laggards(judged, (member) => this.lateEvents(member, writtenRevision), limitMs);
      case 'expiry':
        this.marker = undefined;
        if (marker === undefined || this.mayHaveAlarm) return [];
        return this.laggardsInExpiry(judged, marker);
      case 'writes':
        return this.laggards(judged, (member, ms) => this.lateWrite(member, ms), limitMs);
      case 'reads':
        return this.laggards(judged, (member, ms) => this.lateRead(member, ms), limitMs);
    }
  }

  private lateEvents(member: number, due: number): Promise<string | undefined> {
    const position = this.store.watches.positions[member];
    if (position === undefined || position.revision >= due) return Promise.resolve(undefined);
    // An alarm may forbid a new watch.
    if (position.error !== undefined && this.mayHaveAlarm) return Promise.resolve(undefined);
    const cause = position.error === undefined ? '' : `, and has ended: ${position.error}`;
    return Promise.resolve(`its watch is at revision ${position.revision} of ${due}${cause}`);
  }

  private async lateWrite(member: number, timeoutMs: number): Promise<string | undefined> {
    const { execution, store } = this;
    // A plan without traffic checks its revisions exactly, so its write must take none.
    const reply = store.hasBegun
      ? await store.send(creation(store), member, timeoutMs)
      : await execution.send(member, emptyWrite, timeoutMs);
    return problemOf(reply, this.mayHaveAlarm || this.limits.hasSmallQuota || !store.hasBegun);
  }

  private async lateRead(member: number, timeoutMs: number): Promise<string | undefined> {
    const { execution } = this;
    const read = op.range(execution.sender.client.healthKey);
    return problemOf(await execution.send(member, read, timeoutMs), true);
  }

  /** A watch shows the expiry without any request. A read must confirm that the key is there. */
  private async laggardsInExpiry(judged: Judged, marker: Marker): Promise<readonly Laggard[]> {
    const { store, execution } = this;
    const { positions, latest } = store.watches;
    const stays = async (member: number, timeoutMs: number): Promise<string | undefined> => {
      const read = await store.send(get(marker.key), member, timeoutMs);
      if (read.type !== 'served') return `its key cannot be read: ${read.error}`;
      if ((read.value as RangeOutput).kvs.length === 0) return undefined;
      return `the key of a lease of ${marker.ttlMs / 1_000} s is still there`;
    };
    const probe = async (member: number, timeoutMs: number): Promise<string | undefined> => {
      const position = positions[member];
      if (position === undefined || position.skippedTo > marker.revision)
        return stays(member, timeoutMs);
      const event = latest.get(marker.key);
      if (event?.type === 'delete' && position.revision >= event.kv.mod) return undefined;
      return 'its watch has no deletion';
    };
    // A new leader gives each lease its whole TTL again.
    const late = await this.laggards(judged, probe, this.members.patienceMs / 2 + 2 * marker.ttlMs);
    if (late.length === 0) return [];
    const confirmed = await this.laggards(late.map(memberOf), stays, 0);
    if (confirmed.length > 0)
      return confirmed.map((one) => ({ ...one, waitedMs: late[0]!.waitedMs }));
    // The key is gone, so the expiry was only late, unless the watch still lacks it.
    const unseen = await this.laggards(late.map(memberOf), probe, execution.patienceMs / 4);
    if (unseen.length > 0)
      throw await this.failureOf('events', unseen, { when: 'after an expiry' });
    return [];
  }

  private laggards(
    judged: Judged,
    probe: ServiceProbe<number, string>,
    limitMs = this.members.patienceMs,
  ): Promise<readonly Laggard[]> {
    const { execution } = this;
    const startMs = performance.now();
    const laggardOf = async (member: number, timeoutMs: number): Promise<Laggard | undefined> => {
      const sinceMs = performance.now();
      const detail = await probe(member, timeoutMs);
      execution.assertAlive();
      const waitedMs = performance.now() - startMs;
      return detail === undefined ? undefined : { member, detail, sinceMs, waitedMs };
    };
    const options = { limitMs, firstTimeoutMs: REQUEST_MS, signal: execution.signal };
    return waitForService(judged, laggardOf, options);
  }

  /** If a member serves no reads either, that is the failure, whichever check has noticed it. */
  private async failureOf(
    noticed: ProgressKind,
    laggards: readonly Laggard[],
    moment: Moment,
    named = names[noticed],
  ): Promise<CaseFailure> {
    const { execution, members, store } = this;
    const limitMs = SECOND_WAIT_SHARE * execution.patienceMs;
    const readAt = (member: number, timeoutMs: number) => this.lateRead(member, timeoutMs);
    const hung = noticed === 'reads' ? [] : await this.laggards(members.serving, readAt, limitMs);
    const { member, detail, sinceMs, waitedMs } = laggards[0]!;
    const [what, expected] = texts[noticed];
    const who = listed(laggards.map((one) => execution.names[one.member]!));
    const seconds = Math.round(waitedMs / 1_000);
    const actual = `${who} ${what} for ${seconds} s ${moment.when} (${detail})`;
    if (hung.length > 0) {
      execution.lines.push(actual);
      return this.failureOf('reads', hung, moment);
    }
    const isNewWatch = noticed === 'events' && !store.watches.positions[member]?.hasDelivered;
    const failure: Failure = {
      ...named,
      ...(isNewWatch && { symptom: 'no-new-watch' }),
      ...(moment.isSilent && { kind: kinds.blocked, symptom: `blocked:${noticed}` }),
      actual,
      expected,
      needsRepeat: true,
      isTimeout: true,
    };
    return new CaseFailure(failure, noticed === 'events' ? undefined : sinceMs);
  }
}

const memberOf = ({ member }: Laggard): number => member;

/** A store that lacks a request has still responded. `settle` reports one that rejects tokens. */
function problemOf(reply: Reply, mayReject: boolean): string | undefined {
  if (reply.type === 'served' || 'isUnsupported' in reply) return undefined;
  if ('isTokenRejected' in reply) return undefined;
  return mayReject && isAnswer(reply) ? undefined : reply.error;
}
