/**
 * Decides who may do what at each log index, and compares that with the store's responses.
 *
 * The oracle follows the log with its own model of users and roles. It learns which keys are
 * attached to a lease from the events of writes, not from the store's lease table. It keeps the
 * state at every index, because a lagging member checks requests against an earlier one.
 */
import {
  checkPermission,
  requirementsOf,
  ROOT_ROLE,
  type PermissionRequirement,
} from '../../../models/etcd/permissions';
import { KvError, NO_LEASE, type Applied } from '../../reference/kv';
import type { Index } from '../../reference/raft/types';
import { describeUserRequest, type UserRequest } from '../plan/userRequests';
import {
  noRules,
  permissionsOf,
  rulesAfter,
  type AccessRules,
} from '../../../models/etcd/accessRules';

/** A request, and the state in which its member authenticated it. */
export interface UserCall<Request = UserRequest> {
  readonly user: string;
  readonly request: Request;
  readonly admittedAt: Index;
}

/** `outdated`: the rules changed after the user was authenticated. `open`: anything is right. */
export type Decision = 'allowed' | 'denied' | 'outdated' | 'open';

interface ModelState {
  readonly rules: AccessRules;
  readonly ttlByLease: ReadonlyMap<string, number>;
  readonly leaseByKey: ReadonlyMap<string, string>;
}

/** Classifies the error of a response, if any, by etcd's messages. */
export function decisionIn(error: string | undefined): Decision {
  if (error?.endsWith('revision of auth store is old') === true) return 'outdated';
  return /permission denied$|user name is empty$/.test(error ?? '') ? 'denied' : 'allowed';
}

export class AccessOracle {
  private readonly states: ModelState[] = [
    { rules: noRules, ttlByLease: new Map(), leaseByKey: new Map() },
  ];

  constructor(private readonly fail: (details: string) => void) {}

  /** The highest index that any member has applied. */
  get lastIndex(): Index {
    return this.states.length - 1;
  }

  /** The leases at `index`, with their TTLs in seconds. */
  leasesAt(index: Index): ReadonlyMap<string, number> {
    return this.states[index]!.ttlByLease;
  }

  /** Decides a call in the state at `index`. */
  decide({ user: name, request, admittedAt }: UserCall, index: Index): Decision {
    const { rules } = this.states[index]!;
    if (!rules.isEnabled) return 'allowed';
    // A member that does not know that auth is enabled ignores the token.
    const admitted = this.states[admittedAt]!.rules;
    const isKnown = admitted.isEnabled && name !== '';
    const isForRoot = request.f === 'access' || request.f === 'compact';
    if (isKnown && !isForRoot && admitted.version < rules.version) return 'outdated';
    const user = isKnown ? permissionsOf(rules, name) : undefined;
    // A user who was deleted meanwhile gets an error that a valid change of root may get too.
    if (isKnown && isForRoot && user === undefined) return 'open';
    return checkPermission(this.requirementsAt(request, index), user);
  }

  /** Checks the response to a call that was decided at `index`. Returns the store's decision. */
  check(call: UserCall, index: Index, error: string | undefined): Decision {
    const [actual, expected] = [decisionIn(error), this.decide(call, index)];
    if (expected === 'open' || actual === expected) return actual;
    const grants = permissionsOf(this.states[index]!.rules, call.user)?.grants ?? [];
    const leases = [...this.states[index]!.leaseByKey].map(([key, id]) => `${key} on lease ${id}`);
    this.failCall(
      call,
      `is ${actual} in the state at index ${index}, but must be ${expected} ` +
        `(grants: ${JSON.stringify(grants)}; leased keys: ${leases.join(', ') || 'none'})`,
    );
    return actual;
  }

  /** Checks the keys that a response lists for a lease, or that its revocation deletes. */
  checkLeaseKeys(lease: string, index: Index, keys: readonly string[]): void {
    const [actual, expected] = [[...keys].sort().join(), this.keysOf(lease, index).join()];
    if (actual === expected) return;
    this.fail(`lease ${lease} has the keys [${actual}] at index ${index}, not [${expected}]`);
  }

  /** Follows an entry that no client sent, and that changes no key, lease or permission. */
  skip(): void {
    this.states.push(this.states.at(-1)!);
  }

  /** Follows the revocation of an expired lease, which needs no permission. */
  expired(lease: string, outcome: Applied): void {
    this.checkOwnCommand(outcome);
    this.follow({ f: 'leaseRevoke', value: { lease } }, outcome);
  }

  /** Checks that a command which a member proposed by itself was not denied. */
  checkOwnCommand(outcome: Applied): void {
    const error = errorOf(outcome);
    if (decisionIn(error) === 'allowed') return;
    this.fail(`a member's own command at index ${this.lastIndex + 1} is rejected: ${error}`);
  }

  /** Checks and follows the next entry, which holds a client's call. Returns the decision. */
  applied(call: UserCall, outcome: Applied): Decision {
    const { request } = call;
    const error = errorOf(outcome);
    const decision = this.check(call, this.lastIndex, error);
    if (request.f === 'access' && this.decide(call, this.lastIndex) === 'allowed') {
      const isValid = rulesAfter(this.states.at(-1)!.rules, request.value) !== undefined;
      if (isValid !== (error === undefined)) {
        this.failCall(call, isValid ? `is valid, but gets: ${error}` : 'is invalid, but succeeds');
      }
    }
    if (error !== undefined && outcome.events.length > 0) {
      this.failCall(call, 'is rejected, but changes keys');
    }
    this.follow(request, outcome);
    return decision;
  }

  private follow(request: UserRequest, outcome: Applied): void {
    const before = this.states.at(-1)!;
    if (outcome.result instanceof KvError) return this.skip();
    const [ttlByLease, leaseByKey] = [new Map(before.ttlByLease), new Map(before.leaseByKey)];
    for (const { type, kv } of outcome.events) {
      if (type === 'put' && kv.lease !== NO_LEASE) leaseByKey.set(kv.key, String(kv.lease));
      else leaseByKey.delete(kv.key);
    }
    if (request.f === 'leaseGrant') ttlByLease.set(request.value.lease!, request.value.ttlSeconds);
    if (request.f === 'leaseRevoke') {
      const deleted = outcome.events.map(({ kv }) => kv.key);
      this.checkLeaseKeys(request.value.lease, this.lastIndex, deleted);
      ttlByLease.delete(request.value.lease);
    }
    const rules = request.f === 'access' ? rulesAfter(before.rules, request.value) : undefined;
    this.states.push({ rules: rules ?? before.rules, ttlByLease, leaseByKey });
  }

  private requirementsAt(request: UserRequest, index: Index): readonly PermissionRequirement[] {
    if (request.f === 'access') return [{ to: 'have', role: ROOT_ROLE }];
    const { ttlByLease, leaseByKey } = this.states[index]!;
    if (request.f === 'leaseLeases') {
      // etcd versions differ here. The reference store follows the strictest.
      const reads = [...leaseByKey.keys()].map((key) => ({ to: 'read', range: { key } }) as const);
      return [{ to: 'log in' }, ...reads];
    }
    const leases = new Map([...ttlByLease.keys()].map((id) => [id, this.keysOf(id, index)]));
    const startsAtFirstKey = request.f === 'watch' && request.key === '';
    return requirementsOf(startsAtFirstKey ? { ...request, key: '\0' } : request, leases);
  }

  private keysOf(lease: string, index: Index): readonly string[] {
    const attached = [...this.states[index]!.leaseByKey].filter(([, id]) => id === lease);
    return attached.map(([key]) => key).sort();
  }

  private failCall({ user, request }: UserCall, problem: string): void {
    this.fail(`${describeUserRequest(user, request)} ${problem}`);
  }
}

function errorOf({ result }: Applied): string | undefined {
  return result instanceof KvError ? result.message : undefined;
}
