/**
 * Checks at the end of a case that every member makes progress, and that the features of the case
 * still work, whichever member leads. Each probe only has to succeed within the time limit.
 */
import { findingKinds } from '../../../../models';
import { ROOT_ROLE } from '../../../../models/etcd/permissions';
import type { OutputOf } from '../../../../src/history';
import { create } from '../../../../src/etcd/kubernetes/requests';
import { faultsHealedBy } from '../../format/faultShapes';
import type { Limits } from '../../format/flags';
import { kinds } from '../../format/kinds';
import { passwords, SHORT_TTL_SECONDS, type Request } from '../../format/plan';
import { isAmong } from '../checking/expectedErrors';
import { CaseFailure } from '../failure';
import type { Concurrency } from '../concurrency';
import { leasedPut } from './progress';
import type { Members } from '../members';
import { describeReply } from '../checking/responses';
import { REQUEST_MS, type Execution } from '../execution';
import { disarm } from '../sending/sender';
import type { Watches } from '../sending/watches';
import { describePlanned } from '../../format/describe';

const TOKEN_EXPIRY_MS = 2_500;
const noLease = ['etcdserver: requested lease not found', 'lease not found'] as const;

/** An expiry is slow, so it is probed only after leases, or after a member loaded its state. */
const leaseFeatures = ['leases', 'expiry'] as const;
const loadingFeatures = [...faultsHealedBy('start'), 'snapshot', 'membership'] as const;

/** Ends the probes early: a store with a small quota may rightly stay full. */
class StillFull extends Error {}

export class Probes {
  private keyCount = 0;
  /** The requests of the probes. They join the trace only as the evidence of a failure. */
  private readonly lines = new Set<string>();

  constructor(
    private readonly execution: Execution,
    private readonly members: Members,
    private readonly watches: Watches,
    private readonly concurrency: Concurrency,
    private readonly limits: Limits,
  ) {}

  async run(): Promise<void> {
    const { execution, members } = this;
    if (execution.uses('alarms', 'quota', 'calls')) await this.disarm();
    this.concurrency.progress.isDisarmed = true;
    const canMove = execution.cluster.capabilities.has('moveLeader') && members.serving.length > 1;
    const leaders = [...members.recovered].filter(
      (member, i, { length }) => canMove && (i === length - 1 || member === members.rebuilt),
    );
    try {
      if (leaders.length === 0) await this.probeAll();
      for (const leader of leaders) {
        await members.lead(leader);
        await this.probeAll();
      }
      if (execution.uses('auth') && this.limits.hasBriefTokens) await this.probeTokenExpiry();
    } catch (error) {
      if (error instanceof StillFull) return;
      execution.lines.push(...this.lines);
      // If a member hangs altogether, that is the failure, and not the probe that noticed it.
      if (error instanceof CaseFailure && error.failure.kind === kinds.broken)
        await members.settle();
      throw error;
    }
  }

  private async disarm(): Promise<void> {
    const { execution } = this;
    const failure = { kind: kinds.broken, symptom: 'no-disarming', expected: 'no alarm' } as const;
    await execution.expect(failure, async () => {
      const list = await execution.ask(this.members.serving[0]!, (options) =>
        disarm(execution.sender.client, options),
      );
      if (list.type !== 'served') return list.type === 'lost' ? list.error : undefined;
      if (list.value.alarms.length > 0) execution.lines.push('disarm all alarms');
      return list.value.alarms.length === 0 || this.limits.hasSmallQuota
        ? undefined
        : 'an alarm remains';
    });
  }

  private async probeAll(): Promise<void> {
    const { execution, members } = this;
    const { store, progress } = this.concurrency;
    const { used } = execution;
    const moment = { when: 'at the end of the test' };
    if (!store.hasBegun) await store.begin(members.serving[0]!, used.has('watches'));
    if (execution.uses(...leaseFeatures, ...loadingFeatures)) await progress.leaveMarker();
    if (used.has('leases') && !execution.sender.isKubernetes) await this.probeLease();
    await progress.expect(moment);
    await progress.expectEvents(moment);
    for (const member of used.has('auth') ? members.serving : []) await this.probeLogin(member);
    if (used.has('watches')) await this.probeNotifications(members.serving.at(-1)!);
  }

  /** Asks every member about a new lease. */
  private async probeLease(): Promise<void> {
    const { serving } = this.members;
    const request = { f: 'leaseGrant', value: { ttlSeconds: SHORT_TTL_SECONDS } } as const;
    const grant = await this.send(request, serving[0]!);
    if (grant === undefined) return;
    const { lease } = grant as OutputOf<'leaseGrant'>;
    for (const member of serving) {
      await this.send({ f: 'leaseKeepAlive', value: { lease } }, member, ...noLease);
      await this.send({ f: 'leaseTimeToLive', value: { lease } }, member, ...noLease);
    }
  }

  /** An idle watch must learn the revision: unasked if the flags say so, and else on request. */
  private async probeNotifications(member: number): Promise<void> {
    const { execution, watches } = this;
    const stream = this.newKey();
    const { notifiesOften } = this.limits;
    if (!notifiesOften && !(await execution.sender.requestsProgress(member))) return;
    // Kubernetes requests progress only for the watch of a folder that asked for notifications.
    const progressNotify = notifiesOften || execution.sender.isKubernetes;
    const value = { end: `${stream}0`, stream, progressNotify };
    const request = { f: 'watch', key: `${stream}/`, value } as const;
    await watches.send({ request, user: ROOT_ROLE }, member, REQUEST_MS);
    const watch = watches.all.find((one) => one.request === request);
    if (watch === undefined) return;
    // Some stores report progress only beyond the revision at which the watch began.
    await this.send(create(this.newKey(), '1'), member);
    const expected = `a progress notification of at least revision ${watch.start}`;
    const kind = {
      ...findingKinds.stalled,
      failureTitle: 'An idle watch got no progress notification',
    };
    await execution.expect({ kind, symptom: 'no-progress', expected }, () => {
      const { notifications, start } = watch;
      if (watch.stream.hasEnded || notifications.some(({ revision }) => revision >= start))
        return undefined;
      if (!notifiesOften) watch.stream.call.requestProgress();
      return `a watch at ${execution.names[member]} gets none`;
    });
  }

  private async probeLogin(member: number): Promise<void> {
    const login = { name: ROOT_ROLE, password: passwords[0] };
    await this.send(
      { f: 'login', value: login },
      member,
      'etcdserver: authentication is not enabled',
    );
  }

  private async probeTokenExpiry(): Promise<void> {
    const { execution } = this;
    const { client } = execution.sender;
    const options = { endpoint: this.members.serving[0]!, timeoutMs: REQUEST_MS };
    const login = await client.authenticate({ name: ROOT_ROLE, password: passwords[0] }, options);
    if (login.type !== 'ok') return;
    const kind = { ...kinds.unauthorized, failureTitle: 'A token was accepted after its TTL' };
    await execution.expect({ kind, symptom: 'no-token-expiry', expected: 'rejected' }, async () => {
      // Each use starts the TTL again.
      await execution.sleep(TOKEN_EXPIRY_MS);
      const read = await client.range({ key: 'a' }, { ...options, token: login.value });
      return read.type === 'ok' ? 'a read with an unused token of 1 s is served' : undefined;
    });
  }

  private newKey(): string {
    return `objects/probe-${++this.keyCount}`;
  }

  /** Sends a request until it is served. Returns nothing if it is unsupported or may fail. */
  private async send(
    request: Request,
    member: number,
    ...allowedErrors: readonly string[]
  ): Promise<object | undefined> {
    const { execution } = this;
    let output: object | undefined;
    const failure = {
      kind: kinds.broken,
      symptom: `no-response:${request.f}`,
      expected: 'a response',
      request: request.f.startsWith('lease') ? leasedPut : undefined,
    } as const;
    await execution.expect(failure, async () => {
      const reply = await execution.sendPlanned(member, request);
      this.lines.add(
        `${execution.names[member]}: ${describePlanned(request)} -> ${describeReply(reply)}`,
      );
      if (reply.type === 'served') {
        output = reply.value;
        return undefined;
      }
      if (reply.type === 'full' && this.limits.hasSmallQuota) throw new StillFull();
      const isAllowed = reply.type === 'rejected' && isAmong(allowedErrors, reply);
      if ('isUnsupported' in reply || isAllowed) return undefined;
      return `${execution.names[member]}: ${describePlanned(request)} fails (${reply.error})`;
    });
    return output;
  }
}
