/**
 * Checks at the end of a case that the store still works at every member, whichever member leads.
 * The probes need no model: each only has to succeed within the time limit.
 */
import { findingKinds } from '../../../../models';
import { ROOT_ROLE } from '../../../../models/etcd/permissions';
import { op, type OutputOf } from '../../../../src/history';
import { create } from '../../../../src/etcd/kubernetes/requests';
import { faultsHealedBy } from '../../faults/shapes';
import type { Limits } from '../../format/flags';
import { kinds } from '../../format/kinds';
import { passwords, SHORT_TTL_SECONDS, type Request } from '../../format/plan';
import { describePlanned } from '../../format/traits';
import { isAmong } from '../checking/expectedErrors';
import { CaseFailure } from '../failure';
import type { Members } from '../acting/members';
import { describeReply } from '../checking/responses';
import { REQUEST_MS, type Execution } from '../execution';
import { disarm } from '../sending/sender';
import type { Watches } from '../sending/watches';

/** A new leader gives each lease its whole TTL again, and stores look for expiry periodically. */
const EXPIRY_SHARE = 0.5;
const TOKEN_EXPIRY_MS = 2_500;
const noLease = ['etcdserver: requested lease not found', 'lease not found'] as const;

/** An expiry is slow, so it is probed only after leases, or after a member loaded its state. */
const leaseFeatures = ['leases', 'expiry'] as const;
const loadingFeatures = [...faultsHealedBy('start'), 'snapshot', 'membership'] as const;

/** With this step, a case probes leases without any fault. */
const leasedPut = op.put('a', '1', { lease: '1' });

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
    private readonly limits: Limits,
  ) {}

  async run(): Promise<void> {
    const { execution, members } = this;
    if (execution.uses('alarms', 'quota', 'calls')) await this.disarm();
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
    const { used } = execution;
    const leasedKey =
      execution.uses(...leaseFeatures, ...loadingFeatures) && (await this.leaseKey());
    for (const member of members.serving) {
      const key = this.newKey();
      await this.send(create(key, '1'), member);
      if (used.has('watches')) await this.probeWatch(key, member);
      if (used.has('auth')) await this.probeLogin(member);
    }
    if (used.has('watches')) await this.probeProgress(members.serving.at(-1)!);
    if (!leasedKey) return;
    const failure = {
      kind: findingKinds.noExpiry,
      symptom: 'no-expiry',
      expected: 'the key is deleted',
      request: leasedPut,
    } as const;
    const problemOf = async (): Promise<string | undefined> => {
      const read = await this.send<'range'>(op.range(leasedKey.key), members.serving[0]!);
      return read?.kvs.length
        ? `the key of a lease of ${leasedKey.ttlSeconds} s is still there`
        : undefined;
    };
    await execution.sleep(leasedKey.ttlSeconds * 1_000);
    await execution.expect(failure, problemOf, EXPIRY_SHARE * execution.patienceMs);
  }

  /** Writes a key with a short lease, and asks every member about the lease. */
  private async leaseKey(): Promise<{ key: string; ttlSeconds: number } | undefined> {
    const { serving } = this.members;
    const request = { f: 'leaseGrant', value: { ttlSeconds: SHORT_TTL_SECONDS } } as const;
    const grant = await this.send<'leaseGrant'>(request, serving[0]!);
    if (grant === undefined) return undefined;
    const { lease, ttlSeconds } = grant;
    const key = this.newKey();
    // On a busy machine, the lease may expire before it gets its key.
    await this.send(create(key, '1', lease), serving[0]!, ...noLease);
    const { used, sender } = this.execution;
    for (const member of used.has('leases') && !sender.isKubernetes ? serving : []) {
      await this.send({ f: 'leaseKeepAlive', value: { lease } }, member, ...noLease);
      await this.send({ f: 'leaseTimeToLive', value: { lease } }, member, ...noLease);
    }
    return { key, ttlSeconds };
  }

  private async probeWatch(key: string, member: number): Promise<void> {
    const { execution, watches } = this;
    const read = await this.send<'range'>(op.range(key), member);
    const request = { f: 'watch', key, value: { revision: read?.kvs[0]?.mod ?? 1 } } as const;
    if (execution.sender.client.leftOut(request)) return;
    const failure = {
      kind: findingKinds.stalled,
      symptom: 'no-new-watch',
      expected: 'an event',
    } as const;
    await execution.expect(failure, async () => {
      const own = watches.all.filter((watch) => watch.request === request);
      if (own.some(({ events }) => events.length > 0)) return undefined;
      const isOpen = own.some(({ stream }) => !stream.hasEnded);
      const reply = isOpen
        ? undefined
        : await watches.send({ request, user: ROOT_ROLE }, member, REQUEST_MS);
      const cause = reply !== undefined && 'error' in reply ? ` (${reply.error})` : '';
      return `a new watch at ${execution.names[member]} gets no event${cause}`;
    });
  }

  /** An idle watch must learn the revision: unasked if the flags say so, and else on request. */
  private async probeProgress(member: number): Promise<void> {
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
      const { marks, start } = watch;
      if (watch.stream.hasEnded || marks.some(({ revision }) => revision >= start))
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
  private async send<F extends 'range' | 'leaseGrant'>(
    request: Request,
    member: number,
    ...allowedErrors: readonly string[]
  ): Promise<OutputOf<F> | undefined> {
    const { execution } = this;
    let output: OutputOf<F> | undefined;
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
        output = reply.value as OutputOf<F>;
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
