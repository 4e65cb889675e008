/**
 * Follows a case with the set of all states that explain the responses so far. A write without a
 * response may take effect at any later time, concurrent requests take effect in any order that
 * their times allow, and the short lease may expire at any time after its TTL.
 *
 * Invariant: a mismatch is reported only if no state explains it. If the set grows too large, the
 * model gives up until it adopts the store's state, and only the other checks remain.
 *
 * A store that ignores a rule can look like one in which a pending write has lifted that rule, and
 * only a later, correct response contradicts this. So the model also follows the states in which a
 * rule was ignored. They never excuse a response, but they may show which one to blame.
 */
import { crc32 } from 'node:zlib';

import { ROOT_ROLE } from '../../../../models/etcd/permissions';
import { leavesOf, mapFields } from '../../../../src/history';
import {
  isOpaque,
  requestOf,
  SHORT_LEASE,
  SHORT_TTL_SECONDS,
  type Request,
  type RequestStep,
} from '../../format/plan';
import { isEtcdRequest, isTxnOperation } from '../../format/requestShapes';
import {
  addsData,
  emptyState,
  hasShortLease,
  mayWrite,
  needsRevisionBefore,
  outcomesOf,
  type Call,
  type Outcome,
  type State,
} from './expected';
import { symptomOf, type Exchange, type Mismatch, type ModelOptions } from './responses';
import { isAnswer } from './reply';
import { Retention } from './retention';

interface Candidate {
  readonly state: State;
  /** The writes without a response that have not taken effect yet. */
  readonly pending: readonly Exchange[];
  /** The first request that took effect although it had to be rejected in this state. */
  readonly breach?: Mismatch;
}

/** Another explanation of a mismatch: its response is right, and an earlier request was wrong. */
export interface Suspicion {
  readonly breach: Mismatch;
  /** Follows the states that the store must then be in. */
  readonly model: Model;
}

/** A candidate in the middle of a group of exchanges, with those that are still to come. */
interface Order {
  readonly candidate: Candidate;
  readonly left: readonly Exchange[];
}

const PADDED_LENGTH = 1_000;
const PENDING_MAX = 4;
const CANDIDATES_MAX = 300;
const SUSPECTS_MAX = 50;
/** Other clients cannot reach a revision this far ahead during a case. */
const FAR_AHEAD = 1_000_000;

const expiry: Call = {
  request: { f: 'leaseRevoke', value: { lease: SHORT_LEASE } },
  user: ROOT_ROLE,
};

export class Model {
  /** Whether the model still follows the store. */
  isOn = true;
  /** The first exchange that the model could not explain, or after which it had to give up. */
  firstUnexplained: Exchange | undefined;
  hasGaps: boolean;
  /** How many responses were compared. */
  comparedCount = 0;
  /** The revision of the last adopted state, before which all is unknown; 0 if there is none. */
  adoptedAt = 0;
  /** The writes that were served in the last group, if that had a mismatch. No state has them. */
  unexplainedWrites: readonly Request[] = [];
  readonly retention: Retention;
  private candidates: readonly Candidate[] = [{ state: emptyState(), pending: [] }];
  /** The candidates that have a breach. */
  private suspects: readonly Candidate[] = [];
  private newestRevision = 1;
  private expiryMs = Infinity;
  /** When a lease of the adopted state may expire, which the model cannot follow. */
  private untilMs = Infinity;

  constructor(readonly options: ModelOptions) {
    this.hasGaps = options.hasGaps;
    this.retention = new Retention(options.limits);
  }

  adopt(state: State, untilMs: number): void {
    this.candidates = [{ state, pending: [] }];
    this.suspects = [];
    this.adoptedAt = state.kv.revision;
    this.expiryMs = Infinity;
    this.untilMs = untilMs;
    this.isOn = true;
  }

  /** Returns the highest revision that the store may have compacted without a known request. */
  compactedMax(nowMs: number, { revision } = this.states[0]!.kv): number {
    return this.retention.compactedMax(nowMs, this.hasGaps ? Infinity : revision);
  }

  get states(): readonly State[] {
    return this.candidates.map(({ state }) => state);
  }

  /** Returns the request of a step, with the revisions that it means now. */
  requestFor(step: RequestStep): Request {
    const request = requestOf(step);
    if (!isEtcdRequest(request) && request.f !== 'watch') return request;
    const mapped = mapFields(request, { revision: (at) => this.revisionFor(at) });
    if (mapped.f !== 'watch' || mapped.value.offset === undefined) return mapped;
    const { offset, revision = 0, ...rest } = mapped.value;
    return { ...mapped, value: { ...rest, revision: revision + offset } };
  }

  /** Converts a revision of a plan, which may count back from the newest one. */
  revisionFor(planned: number): number {
    if (!this.hasGaps)
      return planned > 0 ? planned : Math.max(1, this.newestRevision + 1 + planned);
    const { events } = this.states[0]!.kv;
    const own = [...events.keys()].filter((at) => at === 1 || events[at]!.length > 0);
    return planned > 0 ? (own[planned - 1] ?? FAR_AHEAD + planned) : (own.at(planned) ?? 1);
  }

  /** Takes exchanges that overlap in time, and returns one that no order of them explains. */
  observe(exchanges: readonly Exchange[]): (Mismatch & { suspicion?: Suspicion }) | undefined {
    const { isOn: wasOn } = this;
    const mismatch = this.mismatchAmong(exchanges);
    if (wasOn && (mismatch || !this.isOn))
      this.firstUnexplained ??= mismatch?.exchange ?? exchanges.at(-1);
    return mismatch;
  }

  private mismatchAmong(exchanges: readonly Exchange[]): ReturnType<Model['observe']> {
    this.unexplainedWrites = [];
    for (const exchange of exchanges) this.prepareFor(exchange, exchanges.length > 1);
    if (!this.isOn) return undefined;
    const answered = exchanges.filter((one) => isAnswer(one.reply) && !this.isUnknowable(one));
    let orders: readonly Order[] = [...this.candidates, ...this.suspects].map((candidate) => {
      return { candidate, left: answered };
    });
    let mismatch: Mismatch | undefined;
    const shorter: Order[] = [];
    for (let depth = 0; depth < answered.length; depth++) {
      const next = this.advanced(orders, answered);
      const soundCount = next.filter(isSound).length;
      if (soundCount > CANDIDATES_MAX) {
        this.isOn = false;
        return;
      }
      if (soundCount === 0) mismatch ??= this.atItsRevision(this.mismatchIn(orders[0]!), shorter);
      shorter.push(...orders.filter(isSound));
      orders = next.slice(0, soundCount + SUSPECTS_MAX);
    }
    const suspects = orders.filter((order) => !isSound(order)).map(({ candidate }) => candidate);
    if (mismatch !== undefined) {
      const served = answered.filter(({ reply }) => reply.type === 'served');
      this.unexplainedWrites = served.map(({ request }) => request).filter(mayWrite);
      const suspicion = this.suspicionOf(mismatch, suspects, answered);
      return { ...mismatch, ...(suspicion && { suspicion }) };
    }
    this.candidates = orders.filter(isSound).map(({ candidate }) => candidate);
    this.suspects = suspects;
    this.comparedCount += answered.length;
    return undefined;
  }

  /** Extends each order by one exchange. The orders without a breach come first. */
  private advanced(orders: readonly Order[], all: readonly Exchange[]): readonly Order[] {
    const next = orders.flatMap(({ candidate, left }) =>
      firstAmong(left).flatMap((exchange) =>
        this.after(candidate, exchange).map((after): Order => {
          return { candidate: after, left: left.filter((other) => other !== exchange) };
        }),
      ),
    );
    return distinct(
      [...next.filter(isSound), ...next.filter((order) => !isSound(order))],
      ({ candidate, left }) => keyOf(candidate) + String(left.map((one) => all.indexOf(one))),
    );
  }

  private mismatchIn({ candidate, left }: Order): Mismatch {
    const mismatches = firstAmong(left).map((exchange) => {
      return { exchange, expected: this.outcomes(candidate.state, exchange)[0]! };
    });
    // A write that should have been rejected also makes the responses beside it look wrong.
    return mismatches.find(({ expected }) => expected.rejection) ?? mismatches[0]!;
  }

  /** The longest order puts a wrong response last, where its revision would look wrong too. */
  private atItsRevision(mismatch: Mismatch, shorter: readonly Order[]): Mismatch {
    const { exchange } = mismatch;
    const { reply } = exchange;
    if (reply.type !== 'served' || mismatch.expected.rejection) return mismatch;
    const earlier = shorter
      .filter(({ left }) => firstAmong(left).includes(exchange))
      .filter(({ candidate }) => this.after(candidate, exchange).length === 0)
      .map(({ candidate }) => this.outcomes(candidate.state, exchange)[0]!);
    const expected = [mismatch.expected, ...earlier].find(
      ({ rejection, state }) => !rejection && state.kv.revision === reply.revision,
    );
    return expected ? { exchange, expected } : mismatch;
  }

  /** Looks for an earlier breach of another rule, after which all responses were right. */
  private suspicionOf(
    mismatch: Mismatch,
    suspects: readonly Candidate[],
    latest: readonly Exchange[],
  ): Suspicion | undefined {
    const breach = suspects
      .map((suspect) => suspect.breach!)
      .find((one) => !latest.includes(one.exchange) && !isSameBreach(one, mismatch));
    if (breach === undefined) return undefined;
    const model = new Model({ ...this.options, hasGaps: this.hasGaps });
    model.expiryMs = this.expiryMs;
    model.adoptedAt = this.adoptedAt;
    // A write that could still take effect would also explain a store that refutes the suspicion.
    model.candidates = suspects
      .filter((suspect) => suspect.breach!.exchange === breach.exchange)
      .map(({ state }) => ({ state, pending: [] }));
    return { breach, model };
  }

  private prepareFor(exchange: Exchange, isConcurrent: boolean): void {
    const { request, reply, startMs } = exchange;
    if (reply.type === 'served' && isEtcdRequest(request))
      this.newestRevision = Math.max(this.newestRevision, reply.revision);
    if (reply.type === 'served' && isTxnOperation(request) && !mayBeStale(request))
      this.retention.note(startMs, this.newestRevision);
    if (isOpaque(request) || exchange.endMs >= this.untilMs) this.isOn = false;
    if (reply.type === 'void' || reply.type === 'rejected' || !mayWrite(request)) return;
    if (request.f === 'leaseGrant' && request.value.lease === SHORT_LEASE)
      this.expiryMs = Math.min(this.expiryMs, startMs + SHORT_TTL_SECONDS * 1_000);
    if (reply.type === 'lost') {
      const withPending = (one: Candidate): Candidate => {
        return { ...one, pending: [...one.pending, exchange] };
      };
      this.candidates = this.candidates.map(withPending);
      this.suspects = this.suspects.map(withPending);
    }
    // With gaps, only its own response tells the revision of a write.
    const hasRevision =
      reply.type === 'served' &&
      (request.f !== 'leaseRevoke' || (!isConcurrent && reply.revision > 0));
    const hasManyPending = this.candidates.some(({ pending }) => pending.length > PENDING_MAX);
    if (hasManyPending || (this.hasGaps && !hasRevision) || this.isUnknowable(exchange))
      this.isOn = false;
  }

  /** Whether the right response depends on what an adopted state lacks: its past and passwords. */
  private isUnknowable({ request, reply }: Exchange): boolean {
    if (this.adoptedAt === 0) return false;
    if (request.f === 'login')
      return this.states.some(({ passwords }) => !(request.value.name in passwords));
    // A compaction that was served says all that the model needs to know.
    if (request.f === 'compact' && reply.type === 'served') return false;
    const isOlder =
      mayBeStale(request) && reply.type === 'served' && reply.revision < this.adoptedAt;
    return isOlder || needsRevisionBefore(request, this.adoptedAt);
  }

  /** Whether the store would be right to serve a request now. */
  mayServe(call: Call): boolean {
    return this.states.some((state) => !outcomesOf(state, call, this.options.limits)[0]!.rejection);
  }

  /** Skips this many revisions, and compacts all before the new one. */
  bump(count: number): void {
    this.newestRevision += count;
    this.suspects = [];
    this.candidates = this.candidates.map(({ state, pending }) => {
      const kv = state.kv.copy(state.kv.revision + count);
      kv.compacted = kv.revision;
      return { state: { ...state, kv }, pending };
    });
  }

  /** Other clients are about to write. */
  beginGaps(): void {
    this.hasGaps = true;
    if (!this.isSettled) this.isOn = false;
  }

  /** Whether the state can change only by a further request. */
  get isSettled(): boolean {
    return (
      Math.min(this.expiryMs, this.untilMs) === Infinity &&
      this.candidates.every(({ pending }) => pending.length === 0)
    );
  }

  /** Returns the candidates in which the exchange comes next, after any pending writes. */
  private after(from: Candidate, exchange: Exchange): readonly Candidate[] {
    const canExpire = exchange.endMs >= this.expiryMs;
    if (canExpire && this.hasGaps) {
      this.isOn = false;
      return [from];
    }
    const reachable = [from];
    for (const candidate of reachable) {
      const { state, pending } = candidate;
      if (canExpire && hasShortLease(state)) {
        const expired = outcomesOf(state, expiry, this.options.limits)[0]!.state;
        if (expired !== state) reachable.push({ ...candidate, state: expired });
      }
      for (const write of pending) {
        const expected = this.allowed(state, write)[0]!;
        const rest = { ...candidate, pending: pending.filter((other) => other !== write) };
        const changed = expected.rejection
          ? withBreach(rest, { exchange: write, expected })
          : { ...rest, state: expected.state };
        if (changed !== undefined && changed.state !== state) reachable.push(changed);
      }
    }
    return reachable.flatMap((candidate) => this.candidatesAfter(candidate, exchange));
  }

  private candidatesAfter(candidate: Candidate, exchange: Exchange): readonly Candidate[] {
    const { request, reply } = exchange;
    const outcomes = this.outcomes(candidate.state, exchange);
    const expected = outcomes[0]!;
    // The write that exceeds the quota gets this error too, although it takes effect.
    if (reply.type === 'full' && addsData(request) && this.options.limits.hasSmallQuota)
      return [candidate, { ...candidate, state: expected.state }];
    const explains = (outcome: Outcome): boolean => !symptomOf(exchange, outcome, this);
    if (reply.type === 'served' && expected.ifIgnored && explains(expected.ifIgnored))
      return [withBreach(candidate, { exchange, expected }) ?? []].flat();
    return outcomes.filter(explains).map(({ state }) => ({ ...candidate, state }));
  }

  private outcomes(state: State, exchange: Exchange): readonly Outcome[] {
    const outcomes = this.allowed(state, exchange);
    const isWrite = outcomes[0]!.state.kv.revision > state.kv.revision;
    if (!this.hasGaps || !isWrite || exchange.reply.type !== 'served') return outcomes;
    const skipped = Math.min(exchange.reply.revision - 1, FAR_AHEAD);
    return this.allowed({ ...state, kv: state.kv.copy(skipped) }, exchange);
  }

  /** A store that is known to serve a request against some rule is followed when it does so. */
  private allowed(state: State, exchange: Exchange): readonly Outcome[] {
    const { limits, ignores = [] } = this.options;
    const compactedMax = this.compactedMax(exchange.endMs, state.kv);
    return outcomesOf(state, exchange, limits, compactedMax).flatMap((outcome) => {
      const { rejection, ifIgnored } = outcome;
      const isExcused = ifIgnored && rejection?.symptom && ignores.includes(rejection.symptom);
      return isExcused ? [ifIgnored, outcome] : outcome;
    });
  }
}

/** etcd answers a transaction from a member's own state if it has only serializable reads. */
export function mayBeStale(request: Request): boolean {
  return isEtcdRequest(request) && leavesOf(request).every(({ value }) => 'serializable' in value);
}

function isSound({ candidate }: Order): boolean {
  return candidate.breach === undefined;
}

function isSameBreach(one: Mismatch, other: Mismatch): boolean {
  return (
    one.exchange.request.f === other.exchange.request.f &&
    one.expected.rejection?.cause === other.expected.rejection?.cause
  );
}

/** Lets a forbidden request take effect. A defect may show again, but a second one is unlikely. */
function withBreach(candidate: Candidate, breach: Mismatch): Candidate | undefined {
  const { ifIgnored } = breach.expected;
  const first = candidate.breach ?? breach;
  if (ifIgnored === undefined || !isSameBreach(first, breach)) return undefined;
  return { ...candidate, state: ifIgnored.state, breach: first };
}

/** Returns the exchanges that began before any of the others had ended. */
function firstAmong(exchanges: readonly Exchange[]): readonly Exchange[] {
  return exchanges.filter(({ startMs }) => exchanges.every(({ endMs }) => startMs <= endMs));
}

/** The checksum of each revision's events, whose values may be large. */
const checksums = new WeakMap<object, number>();

/** A long string is padding after its first characters, so they and its length identify it. */
function abbreviated(_: string, value: unknown): unknown {
  const isLong = typeof value === 'string' && value.length > PADDED_LENGTH && value.endsWith('xxx');
  return isLong ? [value.slice(0, PADDED_LENGTH), value.length] : value;
}

function keyOf({ state: { kv, rules, passwords, alarms, ttls }, pending }: Candidate): string {
  const checksumOf = (item: object): number => {
    if (!checksums.has(item)) checksums.set(item, crc32(JSON.stringify(item, abbreviated)));
    return checksums.get(item)!;
  };
  const idOf = ({ request, user }: Call): string => `${user} ${checksumOf(request)}`;
  const keys = [kv.events.map(checksumOf), kv.compacted, [...kv.leases].sort()];
  const access = [rules.isEnabled, [...rules.rolesByUser], [...rules.grantsByRole], passwords];
  return JSON.stringify([keys, access, alarms, ttls[SHORT_LEASE], pending.map(idOf)]);
}

function distinct<T>(items: readonly T[], keyOfItem: (item: T) => string): T[] {
  if (items.length === 1) return [...items];
  return [...Map.groupBy(items, keyOfItem).values()].map(([first]) => first!);
}
