/** Runs a promise-based store in virtual time, where a plan can delay each `hop` or `call`. */

import type { RunView } from './invariants';
import { leaderClient, type LeaderClient } from './leaderClient';
import { Member } from './members';
import type { Self, FaultTarget } from './memberViews';
import { isPromise, responseOfInProcessError, requestSenderOf } from './methods';
import { TestMistake } from './testMistake';
import type { Plan } from './plan';
import type { StoreUnderTest, StartStore } from './runPlan';
import { randomNumbers } from './randomNumbers';
import type { ModelOperations } from './vocabulary';
import type { StoreEnvironment } from './storeEnvironment';
import { RaftNodes, type RaftSetup } from './raftNodes';

/** Maximum cluster size, limited because each side of a partition is stored as a bit mask. */
const MEMBERS_MAX = 30;

/** The simulated environment passed to `start`. */
export interface Environment {
  /**
   * Simulates a message, or any other wait that may be delayed: `await hop('to the backup')`.
   * Messages with the same label stay in order, as on one connection; any text after a colon in the
   * label is ignored. Unlabelled messages may be reordered.
   */
  readonly hop: (label?: string) => Promise<void>;
  /**
   * Sends a one-way message, which calls `deliver` on arrival. The `doubled` fault may deliver it
   * twice.
   */
  readonly send: (label: string, deliver: () => void) => void;
  /** Waits in virtual time; no real time passes. */
  readonly sleep: (ms: number) => Promise<void>;
  /** Returns the virtual time in milliseconds. */
  readonly now: () => number;
  /** Returns a random number from 0 to 1. The sequence is deterministic for a given plan. */
  readonly random: () => number;
  /** Adds a line to the trace that is shown on failure. */
  readonly note: (text: string) => void;
  /** Records that the run reached a named state, for the `sometimes` and `report` options. */
  readonly mark: (name: string) => void;
  /**
   * Starts members that can call each other: `members(3, (self) => new Node(self))`. Each further
   * call adds members to the same cluster.
   */
  readonly members: <T>(count: number, boot: (self: Self<T>) => T) => readonly Member<T>[];
  /** Returns a client whose `ask` finds the leader among the members, and retries until it does. */
  readonly leaderOf: <T>(
    members: readonly Member<T>[],
    isLeader: (member: T) => boolean,
  ) => LeaderClient<T>;
}

/** The part of a store's environment that only a test with the option `settings` has. */
export type Configured<Settings> = unknown extends Settings
  ? unknown
  : { readonly settings: Settings };

/** This gives the parameters of an object literal's methods a type, so they need no annotation. */
type Methods = Readonly<Record<string, (...args: unknown[]) => unknown>>;

export type Start<Store, Settings = unknown> = (
  environment: Environment & Configured<Settings>,
) => Store | Promise<Store> | (Store & Methods);

export function startInProcess<Store>(
  start: Start<Store, object>,
  vocabulary: ModelOperations,
  raft: RaftSetup | undefined,
): StartStore<Store> {
  return (world, plan, run) => {
    // The store may await promises that the simulation did not create.
    world.hasPromises = true;
    const members: FaultTarget[] = [];
    const started = start(environmentOf(world, plan, members, run, raft));
    let subject: StoreUnderTest<Store> | undefined;
    const adopt = (store: Store): void => {
      if (raft !== undefined && members.length === 0)
        throw new TestMistake('"raft" found no nodes: start them with members()');
      const sendRequest = requestSenderOf(store, vocabulary);
      subject = {
        store: () => store,
        members,
        send: ({ client }, { request }, onResponse) => {
          const onError = (error: unknown): void => onResponse(responseOfInProcessError(error));
          const onValue = (value: unknown): void => onResponse(vocabulary.answer(request, value));
          let result: unknown;
          try {
            result = sendRequest(client, request);
          } catch (error) {
            if (error instanceof TestMistake) throw error;
            return onError(error);
          }
          if (isPromise(result)) result.then(onValue, onError);
          else onValue(result);
        },
      };
    };
    if (!isPromise(started)) {
      adopt(started);
      return () => subject;
    }
    let failure: { readonly error: unknown } | undefined;
    started.then(adopt).catch((error: unknown) => (failure = { error }));
    return () => {
      if (failure !== undefined) throw failure.error;
      return subject;
    };
  };
}

function environmentOf(
  world: StoreEnvironment,
  { seed, cluster }: Plan,
  all: FaultTarget[],
  run: RunView,
  raft: RaftSetup | undefined,
): Environment & Configured<object> {
  return {
    settings: { ...cluster?.settings },
    hop: (label) => {
      const message = { label: label ?? 'a message', isOrderedByLabel: label !== undefined };
      return world.promise((resolve) => world.send(message, () => resolve(undefined)));
    },
    send: (label, deliver) => world.send({ label, isOrderedByLabel: true }, deliver),
    sleep: (ms) => world.promise((resolve) => world.after(ms, () => resolve(undefined))),
    now: () => world.time.now,
    random: randomNumbers(seed),
    note: (text) => run.note(text),
    mark: run.mark,
    members: (count, boot) => {
      world.raft ??= raft && new RaftNodes(raft, count, all, world, run);
      return startMembers(count, boot, world, seed, all as never);
    },
    leaderOf: (members, isLeader) => leaderClient(world, members, isLeader),
  };
}

/** Creates all members before starting any, so that each member can see all its peers. */
export function startMembers<T>(
  count: number,
  boot: (self: Self<T>, member: Member<T>) => T,
  world: StoreEnvironment,
  seed: number,
  members: Member<T>[] = [],
): readonly Member<T>[] {
  const existing = members.length;
  if (!Number.isInteger(count) || count < 1 || existing + count > MEMBERS_MAX) {
    throw new RangeError(
      `a cluster must have 1 to ${MEMBERS_MAX} members, got ${existing + count}`,
    );
  }
  for (let id = existing; id < existing + count; id++) {
    members.push(new Member(id, world, members, boot, seed));
  }
  const started = members.slice(existing);
  for (const member of started) member.start();
  return started;
}
