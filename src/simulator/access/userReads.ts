/** Serves and checks the users' requests that do not enter the log: reads, renewals and watches. */
import { type KvWatchResponse, type LeaseId, defaultWatch } from '../../reference/kv';
import { localRejection, type LocalRequest } from '../../reference/kv/access/localChecks';
import type { KvError, Login } from '../../reference/kv/types';
import { NotServed } from '../../reference/member/notServed';
import type { SimMember } from '../cluster/simMember';
import type { WatchView } from '../invariants/watchDelivery';
import {
  describeUserRequest,
  SHORT_TTL_SECONDS,
  type UserRead,
  type UserWatch,
} from '../plan/userRequests';
import type { SimWorld } from '../world';
import type { AccessOracle, UserCall } from './accessOracle';

/** A watch asks for progress after this long, which reveals missing events, and is then closed. */
const WATCH_MS = 400;
const PROGRESS_WAIT_MS = 20;
/** Number of the first watch in failure messages; planned watchers have lower numbers. */
const FIRST_WATCH = 100;

export class UserReads {
  private nextWatch = FIRST_WATCH;

  constructor(
    private readonly world: SimWorld,
    private readonly oracle: AccessOracle,
    private readonly fail: (details: string) => void,
  ) {}

  serve(member: SimMember, call: UserCall<UserRead>, login: Login | undefined): void {
    const { request } = call;
    const { machine } = member.driver!;
    const leases = { keys: (id: LeaseId) => machine.leaseKeys(id) };
    switch (request.f) {
      case 'range': {
        const { key, value } = request;
        return this.read(member, call, login, { kind: 'range', key, rangeEnd: value.end ?? '' });
      }
      case 'watch':
        return this.watch(member, { ...call, request }, login);
      case 'leaseKeepAlive': {
        const { lease } = request.value;
        const local = { kind: 'keepAlive', id: BigInt(lease), leases } as const;
        if (this.authorize(member, call, login, local) !== undefined) return;
        return this.askLeader(member, 'renew', lease, () => undefined);
      }
      case 'leaseTimeToLive': {
        const { lease, keys } = request.value;
        return this.askLeader(member, 'timeToLive', lease, () => {
          const shownKeys = keys === true ? leases.keys(BigInt(lease)) : [];
          if (keys === true) this.oracle.checkLeaseKeys(lease, machine.appliedIndex, shownKeys);
          this.authorize(member, call, login, { kind: 'timeToLive', shownKeys });
        });
      }
      case 'leaseLeases': {
        const ids = machine.leases().map(({ id }) => id);
        this.authorize(member, call, login, { kind: 'leases', ids, leases });
      }
    }
  }

  /** Authorizes a linearizable read once the member has caught up; the rules may change by then. */
  read(member: SimMember, call: UserCall, login: Login | undefined, local: LocalRequest): void {
    member.driver!.readBarrier((outcome) => {
      if (outcome === undefined) this.authorize(member, call, login, local);
    });
  }

  private authorize(
    { driver }: SimMember,
    call: UserCall,
    login: Login | undefined,
    local: LocalRequest,
  ): KvError | undefined {
    const { cluster, appliedIndex } = driver!.machine;
    const rejection = localRejection(cluster.access, login, local);
    const decision = this.oracle.check(call, appliedIndex, rejection?.message);
    if (decision === 'denied' && call.request.f.startsWith('lease')) {
      this.world.marks.hit('lease request denied');
    }
    return rejection;
  }

  /** Sends a lease request, and checks that the leader knows exactly the leases that exist. */
  private askLeader(
    { id, driver }: SimMember,
    kind: 'renew' | 'timeToLive',
    lease: string,
    onFound: () => void,
  ): void {
    const { oracle } = this;
    const sentAt = oracle.lastIndex;
    driver!.leases.sendRequest(kind, BigInt(lease), (reply) => {
      if (reply instanceof NotServed) return;
      const isFound = reply.outcome === 'known';
      let isPossible = false;
      for (let index = sentAt; index <= oracle.lastIndex; index++) {
        const ttlSeconds = oracle.leasesAt(index).get(lease);
        // A short lease may have expired before its revocation is in the log.
        isPossible ||= ttlSeconds === SHORT_TTL_SECONDS || isFound === (ttlSeconds !== undefined);
      }
      if (!isPossible) {
        const actual = `${kind} at n${id} reports lease ${lease} as ${reply.outcome}`;
        this.fail(`${actual}, which it never was from index ${sentAt} to ${oracle.lastIndex}`);
      }
      if (isFound) onFound();
    });
  }

  private watch(member: SimMember, call: UserCall<UserWatch>, login: Login | undefined): void {
    const { key, value } = call.request;
    const { end: rangeEnd, revision: startRevision, prevKv } = value;
    const refusal = this.authorize(member, call, login, { kind: 'watch', key, rangeEnd })?.message;
    if (refusal !== undefined) this.world.marks.hit('watch denied');
    const view = this.world.watches.watcher(this.nextWatch++, key || '\0', rangeEnd);
    view.next = startRevision;
    const runtime = member.runtime!;
    const takeAll = (): void => {
      for (let response = stream.take(); response !== undefined; response = stream.take()) {
        this.received(member, call, refusal === undefined ? view : undefined, response);
      }
    };
    const stream = member.watches!.open(() => runtime.defer(takeAll));
    stream.create({ ...defaultWatch, key, rangeEnd, startRevision, prevKv, refusal });
    runtime.after(WATCH_MS, () => {
      if (refusal === undefined && stream.watchers.size > 0) stream.requestProgress();
      runtime.after(PROGRESS_WAIT_MS, () => stream.close());
    });
  }

  /** Checks a watch response. `view` is undefined if the watch was denied. */
  private received(
    member: SimMember,
    call: UserCall<UserWatch>,
    view: WatchView | undefined,
    response: KvWatchResponse,
  ): void {
    const watch = `${describeUserRequest(call.user, call.request)} at n${member.id}`;
    const { canceled, compactRevision, cancelReason, events } = response;
    if (view === undefined) {
      if (!canceled || events.length > 0) this.fail(`${watch} was denied, but is served`);
      return;
    }
    // As in etcd, permissions are checked only when a watch is created.
    if (canceled && compactRevision === 0) this.fail(`${watch} is canceled: ${cancelReason}`);
    this.world.watches.received(view, member.id, response);
    const index = member.driver!.machine.appliedIndex;
    const isRevoked = this.oracle.decide({ ...call, admittedAt: index }, index) === 'denied';
    if (isRevoked && events.length > 0) this.world.marks.hit('watch outlived its permission');
  }
}
