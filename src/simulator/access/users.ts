/**
 * Simulated users. They send their planned requests to any member, without waiting for responses,
 * and `AccessOracle` checks each decision: a write when its entry is first applied, whether or not
 * its client still waits, and any other request in the state of the member that serves it.
 */
import type { Write } from '../../history';
import { decodeCommand, encodeCommand, type Applied, type Command } from '../../reference/kv';
import { withLogin } from '../../reference/kv/access/localChecks';
import type { Login } from '../../reference/kv/types';
import { isReadOnlyTxn } from '../../reference/kv/validate';
import type { Entry } from '../../reference/raft/types';
import { bytesToText, toCommand } from '../plan/commands';
import type { SimMember } from '../cluster/simMember';
import { SHORT_TTL_SECONDS, type PlannedUserRequest, type UserWrite } from '../plan/userRequests';
import type { SimWorld } from '../world';
import { AccessOracle, type UserCall } from './accessOracle';
import { UserReads } from './userReads';

const accessInvariant = {
  name: 'accessControl',
  sentence: 'Users may do exactly what their roles allow, and their leases and watches work.',
};

/** Interval between checks for a leader, or for the expiry of the last lease. */
const POLL_MS = 20;

export class Users {
  private readonly fail = (details: string): void => this.world.report(accessInvariant, details);
  private readonly oracle = new AccessOracle(this.fail);
  private readonly reads: UserReads;
  /** The proposed calls by their encoded command. Calls with equal commands are equivalent. */
  private readonly proposed = new Map<string, UserCall<UserWrite>>();
  private isStopped = false;

  constructor(private readonly world: SimWorld) {
    this.reads = new UserReads(world, this.oracle, this.fail);
  }

  plan(requests: readonly PlannedUserRequest[]): void {
    for (const request of requests) this.sendAfter(request.atMs, request);
  }

  /** Drops the requests that still wait for a leader. */
  stopPlanned(): void {
    this.isStopped = true;
  }

  /** Returns the command for a write of another simulated client, which acts as root. */
  asRoot(member: SimMember, request: Write): Command {
    const call = { user: 'root', request, admittedAt: member.driver!.machine.appliedIndex };
    return this.commandOf(member, call);
  }

  /** Called for each entry that any member applies. */
  applied({ index, data }: Entry, outcome: Applied | undefined): void {
    const { oracle } = this;
    if (index <= oracle.lastIndex) return;
    if (outcome === undefined) return oracle.skip();
    const { command } = decodeCommand(data);
    const call = this.proposed.get(identityOf(command));
    if (call !== undefined) this.count(call, oracle.applied(call, outcome));
    else if (command.kind === 'leaseRevoke') {
      this.world.marks.hit('lease of a user expired');
      oracle.expired(String(command.id), outcome);
    } else if (command.kind === 'leaseCheckpoint') {
      oracle.checkOwnCommand(outcome);
      oracle.skip();
    } else this.fail(`entry ${index} holds a command (${command.kind}) that no client sent`);
  }

  /** Runs the healed cluster until every short lease has expired, for at most `limitMs`. */
  awaitExpiry(limitMs: number, advance: (untilMs: number) => boolean): void {
    const { oracle, world } = this;
    const startMs = world.scheduler.nowUs / 1000;
    for (let waitedMs = 0; advance(startMs + waitedMs); waitedMs += POLL_MS) {
      const leases = [...oracle.leasesAt(oracle.lastIndex)];
      const lease = leases.find(([, ttlSeconds]) => ttlSeconds === SHORT_TTL_SECONDS);
      if (lease === undefined) return;
      if (waitedMs < limitMs) continue;
      this.fail(`lease ${lease[0]} with a TTL of ${lease[1]} s outlives ${limitMs} ms of silence`);
    }
  }

  private sendAfter(delayMs: number, planned: PlannedUserRequest): void {
    this.world.scheduler.after(delayMs * 1000, () => {
      if (this.isStopped) return;
      const { leader, members } = this.world;
      const member = planned.member === 'leader' ? leader : members[planned.member - 1];
      if (member?.isUp === true) member.runtime!.enter(() => this.serve(member, planned));
      else if (planned.member === 'leader') this.sendAfter(POLL_MS, planned);
    });
  }

  private serve(member: SimMember, { user, request }: PlannedUserRequest): void {
    const driver = member.driver!;
    if (request.f === 'defragment') {
      return driver.defragment((error) => {
        if (error === undefined) this.world.marks.hit('state defragmented');
      });
    }
    const { appliedIndex: admittedAt, cluster } = driver.machine;
    // The token of a user that does not exist is rejected before any permission is checked.
    const exists = user === '' || cluster.access.users.some(({ name }) => name === user);
    if (cluster.access.isEnabled && !exists) return;
    const login = loginAt(member, user);
    switch (request.f) {
      case 'range':
      case 'watch':
      case 'leaseKeepAlive':
      case 'leaseTimeToLive':
      case 'leaseLeases':
        return this.reads.serve(member, { user, request, admittedAt }, login);
      default: {
        const call = { user, request, admittedAt };
        const command = request.f === 'txn' ? toCommand(request) : undefined;
        if (command?.kind === 'txn' && isReadOnlyTxn(command.request)) {
          return this.reads.read(member, call, login, { ...command, kind: 'readTxn' });
        }
        driver.propose(this.commandOf(member, call), () => undefined);
      }
    }
  }

  private commandOf(member: SimMember, call: UserCall<UserWrite>): Command {
    const { request, user } = call;
    const command = withLogin(
      member.driver!.machine.cluster.access,
      request.f === 'access' ? { kind: 'access', request: request.value } : toCommand(request),
      loginAt(member, user),
    );
    this.proposed.set(identityOf(command), call);
    return command;
  }

  private count({ request }: UserCall<UserWrite>, decision: string): void {
    const { marks } = this.world;
    if (decision === 'outdated') marks.hit('login outdated');
    if (decision !== 'denied') return;
    marks.hit(request.f === 'leaseRevoke' ? 'lease request denied' : 'write denied');
    if (request.f !== 'txn') return;
    const { success, failure } = request.value;
    if ([...success, ...failure].some(({ f }) => f === 'txn')) {
      marks.hit('nested transaction denied');
    }
  }
}

/** Authenticates a user as the member would with a valid token. */
function loginAt({ driver }: SimMember, user: string): Login | undefined {
  const { isEnabled, revision } = driver!.machine.cluster.access;
  return isEnabled ? { user, revision } : undefined;
}

function identityOf(command: Command): string {
  return bytesToText(encodeCommand({ origin: 1, sequence: 1, command }));
}
