/**
 * The built-in models by name, and the automatic choice of a model for a history.
 *
 * Registered models hide their state type, so they fit in one list. A history names its model in
 * the meta line, or else gets the strictest model that supports all its operations.
 */

import { isFields, sameValue, type History, type Operation } from '../src/history';
import type { Check } from './check';
import {
  checkLinearizable,
  splitCheck,
  type CheckOptions,
  type SplitCheck,
  type Verdict,
} from './checker/linearizability';
import { describeOperation } from './checker/explain';
import { isListAppendWorkload, listAppend } from './listAppend/listAppend';
import { answeringCounter, addsReturnSums, isCounterOperation } from './objects/answeringCounter';
import { etcd } from './etcd/etcd';
import {
  counterexamples,
  type Counterexample,
  type CounterexampleOptions,
} from './explain/counterexample';
import { pictureOf, type Picture, type PictureOptions } from './explain/picture';
import { etcdRegister } from './etcd/etcdRegister';
import { bank } from './jepsen/bank';
import { counter } from './jepsen/counter';
import { isSetOperation, setFull } from './jepsen/setFull';
import { totalQueue } from './jepsen/totalQueue';
import { isLongForkWorkload, longFork } from './jepsen/longFork';
import { kv } from './objects/kv';
import { lease } from './etcd/lease';
import {
  hasKnownOwner,
  isReentrant,
  lock,
  mutex,
  reentrantLock,
  valuesAreOwners,
} from './objects/lock';
import { map, writesReturningOldValues } from './objects/map';
import type { Model } from './model';
import { isMultiRegisterOperation, multiRegister } from './objects/multiRegister';
import { queue } from './objects/queue';
import { register } from './objects/register';
import { set } from './objects/set';
import { monotonicReads, readYourWrites, sequential } from './sessions/sessionModels';
import { uncheckedResponses, vacuousReason } from './judge/uncheckedResponses';
import {
  hasRevisions,
  hasVersions,
  isVersionedOperation,
  revisionedKv,
  versionedKv,
} from './objects/versionedKv';
import { hasVersion, versionedRegister } from './objects/versionedRegister';

export interface RegisteredModel {
  readonly name: string;
  /** A short description of the modeled object. */
  readonly summary: string;
  /** The operation names that the model accepts; empty if it accepts all. */
  readonly operations: readonly string[];
  /** For a user's model: the file that exports it. */
  readonly module?: string;
  /** For a user's model: returns the mistakes that `checkModel` finds on this history. */
  readonly mistakesIn?: (history: History) => readonly string[];
  /** The condition under which checking is fast, for messages: "no value is written twice". */
  readonly easy?: string;
  /** A hint shown on failure, for users whose system is correct under a weaker model. */
  readonly tooStrict?: string;
  /** A stricter model to run as well, if this one mirrors the checker of a tool like Jepsen. */
  readonly stricter?: StricterModel;
  /** For a session guarantee: the check that replaces linearizability. */
  readonly guarantee?: Check;
  /** Whether the model supports every operation of the history. */
  readonly fits: (history: History) => boolean;
  /** Returns why every store would pass the history; undefined if some store could fail. */
  readonly whyMute: (history: History) => string | undefined;
  /** Returns notes on responses that the model does not check. */
  readonly unjudged: (history: History) => readonly string[];
  readonly check: (history: History, options?: CheckOptions) => Verdict;
  /** Splits the check into partitions that can be decided separately. */
  readonly divide: (history: History | readonly Operation[]) => SplitCheck;
  readonly describeOperation: (operation: Operation) => string;
  /** Returns a minimal counterexample for each partition that failed. */
  readonly counterexamples: (
    history: History,
    verdict: Verdict,
    options?: CounterexampleOptions,
  ) => readonly Counterexample[];
  /** Returns the data for a visualization of the checked history. */
  readonly picture: (history: History, verdict: Verdict, options?: PictureOptions) => Picture;
}

export interface StricterModel {
  readonly name: string;
  /** The additional requirement of the stricter model, in a few words. */
  readonly asks: string;
  /** Whether a pass under the stricter model replaces an inconclusive result of the weaker one. */
  readonly settles: boolean;
  /** Whether the stricter model is meaningful here. Default: if it supports all operations. */
  readonly applies?: (operations: readonly Operation[]) => boolean;
}

interface Registration extends Pick<
  RegisteredModel,
  'summary' | 'easy' | 'tooStrict' | 'stricter'
> {
  readonly needs?: (operation: Operation) => boolean;
  /** A condition that the history as a whole must meet for this model to be selected. */
  readonly historyNeeds?: (operations: readonly Operation[]) => boolean;
}

/** The model that each registered model wraps. */
const definitions = new WeakMap<RegisteredModel, object>();

/** Wraps a model as a `RegisteredModel`, hiding its state type. */
export function registerModel<State>(
  model: Model<State>,
  registration: Registration,
): RegisteredModel {
  const { needs, historyNeeds, ...description } = registration;
  const { guarantee } = model;
  const knownNames = new Set(model.operations);
  const registered: RegisteredModel = {
    name: model.name,
    ...description,
    operations: model.operations ?? [],
    ...(guarantee === undefined ? {} : { guarantee }),
    // A weaker guarantee applies only on request, never because the operations fit.
    fits: (history) =>
      guarantee === undefined &&
      history.operations.length > 0 &&
      history.operations.every((o) => knownNames.has(o.f) && needs?.(o) !== false) &&
      historyNeeds?.(history.operations) !== false,
    whyMute: ({ operations }) => vacuousReason(operations, model),
    unjudged: ({ operations }) => uncheckedResponses(operations, model),
    check: (history, options) => checkLinearizable(history, model, options),
    divide: (history) => splitCheck(history, model),
    describeOperation: (operation) => describeOperation(model, operation),
    counterexamples: (history, verdict, options) =>
      counterexamples(history, model, verdict, options),
    picture: (history, verdict, options) => pictureOf(history, model, verdict, options),
  };
  definitions.set(registered, model);
  return registered;
}

/** Whether the response carries revisions, as the etcd register model requires. */
function hasRevision({ outcome, f, rev, mod, error }: Operation): boolean {
  if (outcome === 'info' || (outcome === 'fail' && error !== undefined)) return true;
  return rev !== undefined && (f !== 'read' || mod !== undefined);
}

/**
 * Whether acknowledged writes account for every revision. If not, the history does not show whether
 * the other revisions came from indeterminate writes or from other clients.
 */
function hasAllChanges(operations: readonly Operation[]): boolean {
  let newest = 0;
  const changes = new Set<number>();
  for (const { f, outcome, rev = 0 } of operations) {
    newest = Math.max(newest, rev);
    if (f !== 'read' && outcome === 'ok') changes.add(rev);
  }
  return newest > 0 && changes.size === newest - 1;
}

/** Whether the operation has the shape of an etcd request, not that of a string kv store. */
function isEtcdRequest({ f, input, output, outcome }: Operation): boolean {
  if (f === 'delete' && outcome === 'ok') return isFields(output);
  return !/^(?:put|leaseGrant|leaseRevoke)$/.test(f) || isFields(input);
}

/** Whether a put's or get's value is a string. Appends are validated later, by the model. */
function hasStringValues({ f, input, output, outcome }: Operation): boolean {
  const value = f === 'put' ? input : f === 'get' && outcome === 'ok' ? output : null;
  return value === null || value === undefined || typeof value === 'string';
}

/** Whether the history has a write. With only reads, it could also be a register's history. */
function addsSomething(operations: readonly Operation[]): boolean {
  return operations.some(({ f }) => f !== 'read');
}

const LOCK_HINT =
  'for a reentrant lock, use --model reentrant-lock; a lock with several holders ' +
  'needs a custom model: --model ./mine.js';

/** Whether the lock is non-reentrant: its holders do not routinely acquire it twice. */
const isPlainLock = (operations: readonly Operation[]): boolean =>
  !operations.every(hasKnownOwner) || !isReentrant(operations);

/** The list of built-in models, strictest first. */
export const registeredModels: readonly RegisteredModel[] = [
  registerModel(etcdRegister(), {
    summary: 'registers whose responses carry the revision of the store',
    needs: hasRevision,
    historyNeeds: hasAllChanges,
  }),
  registerModel(versionedRegister(), {
    summary: 'registers whose values are [version, value], as in the tests of jepsen-io/etcd',
    needs: hasVersion,
    historyNeeds: (operations) => operations.some(({ f }) => f !== 'read'),
  }),
  registerModel(listAppend(), {
    summary: "Jepsen's list-append: transactions on lists are strictly serializable",
    historyNeeds: isListAppendWorkload,
    tooStrict:
      'the history may still satisfy a weaker isolation level; Elle checks those: ' +
      'elle-cli --model list-append --consistency-models LEVEL',
  }),
  registerModel(multiRegister(), {
    summary: 'registers that transactions read and write together',
    needs: isMultiRegisterOperation,
  }),
  registerModel(map(), {
    summary: 'maps in which a put returns the previous value',
    historyNeeds: (operations) => writesReturningOldValues(operations).size > 0,
  }),
  registerModel(register(), {
    summary: 'registers: read, write, cas; a failed cas implies a different value',
    easy: 'no value is written twice',
  }),
  registerModel(register({ name: 'cas-register', failedCas: 'nothing' }), {
    summary: 'registers: read, write, cas; a failed cas is ignored',
    easy: 'no value is written twice',
  }),
  registerModel(etcd(), {
    summary: 'the etcd key-value store: range, put, delete, txn, compact, with revisions',
    needs: isEtcdRequest,
  }),
  registerModel(kv(), {
    summary: 'string values by key: get, put, append, delete',
    needs: hasStringValues,
    easy: 'no string is put or appended twice, and nothing is deleted',
  }),
  registerModel(versionedKv(), {
    summary: 'versioned values: a put must name the version that it replaces',
    needs: isVersionedOperation,
    historyNeeds: (operations) => hasVersions(operations) && !hasRevisions(operations),
    tooStrict: 'if versions may skip numbers, as in Consul, use --model revisioned-kv',
  }),
  registerModel(revisionedKv(), {
    summary: 'like versioned-kv, but versions may skip numbers, as in Consul',
    needs: isVersionedOperation,
    historyNeeds: (operations) => hasVersions(operations) && hasRevisions(operations),
  }),
  registerModel(answeringCounter(), {
    summary: 'counters whose add returns the old or new value',
    needs: isCounterOperation,
    historyNeeds: addsReturnSums,
  }),
  registerModel(set(), {
    summary: 'sets: add, remove, contains, read',
    easy: 'nothing is removed',
    needs: isSetOperation,
  }),
  registerModel(queue(), {
    summary: 'first-in first-out queues: enqueue, dequeue',
    easy: 'no element is enqueued twice',
  }),
  registerModel(lock(), {
    summary: 'locks: acquire, release',
    needs: hasKnownOwner,
    historyNeeds: isPlainLock,
    tooStrict: LOCK_HINT,
  }),
  registerModel(reentrantLock(), {
    summary: 'reentrant locks, which their holder may acquire again',
    needs: hasKnownOwner,
    historyNeeds: (operations) => !isPlainLock(operations),
    tooStrict: 'a lock with several holders needs a custom model: --model ./mine.js',
  }),
  registerModel(lease(), { summary: 'leases: grant, keep alive, revoke, time to live' }),
  registerModel(setFull(), {
    summary: "Jepsen's set-full: nothing gets lost; reads may be stale",
    stricter: { name: 'set', asks: 'no stale reads', settles: false },
    needs: isSetOperation,
    historyNeeds: addsSomething,
  }),
  registerModel(setFull({ linearizable: true }), {
    summary: 'like set-full, but reads must not be stale',
    needs: isSetOperation,
    historyNeeds: addsSomething,
  }),
  registerModel(totalQueue(), {
    summary: "Jepsen's total-queue: every element is dequeued, in any order",
    stricter: { name: 'queue', asks: 'exactly once, in FIFO order', settles: true },
  }),
  registerModel(mutex(), {
    summary: "Jepsen's mutex: a lock that any client may release",
    historyNeeds: isPlainLock,
    tooStrict: LOCK_HINT,
    stricter: {
      name: 'lock',
      asks: 'only the holder may release the lock',
      settles: false,
      applies: valuesAreOwners,
    },
  }),
  registerModel(counter(), {
    summary: "Jepsen's counter: reads lie between the acknowledged and the attempted adds",
  }),
  registerModel(bank(), {
    summary: "Jepsen's bank: transfer, read; the total stays the same",
    tooStrict: 'if accounts may be overdrawn, use --model bank-overdrawn',
  }),
  registerModel(bank({ negativeBalances: true }), {
    summary: 'like bank, but balances may be negative',
  }),
  registerModel(longFork(), {
    summary: "Jepsen's long-fork: all reads see the writes in one order",
    needs: isMultiRegisterOperation,
    historyNeeds: isLongForkWorkload,
    stricter: { name: 'multi-register', asks: 'no stale reads', settles: true },
  }),
  registerModel(sequential(), {
    summary: 'sequential consistency per key: reads may be stale, but all see one order',
    easy: 'no value is written twice',
  }),
  registerModel(monotonicReads(), {
    summary: 'no process reads an older value of a key than it has read before',
  }),
  registerModel(readYourWrites(), {
    summary: 'no process reads an older value of a key than it has written',
  }),
];

/** Returns the built-in model with this name, or undefined. */
export function modelNamed(name: string): RegisteredModel | undefined {
  return registeredModels.find((model) => model.name === name);
}

/** Returns the built-in model that has the same name, code and initial state, if there is one. */
export function builtInModelLike<State>(model: Model<State>): RegisteredModel | undefined {
  const builtIn = modelNamed(model.name);
  const definition = builtIn && (definitions.get(builtIn) as Model<unknown>);
  if (definition === undefined) return undefined;
  // Each call of a factory makes new closures, so functions are compared by their source.
  const codeOf = (fields: object): string => Object.entries(fields).map(String).sort().join();
  const isSame = codeOf(model) === codeOf(definition) && sameValue(model.init(), definition.init());
  return isSame ? builtIn : undefined;
}

/** Returns the built-in model that fits a history, or undefined. */
export function modelFor(source: History | readonly Operation[]): RegisteredModel | undefined {
  const isList = !('operations' in source);
  const history: History = isList ? { meta: {}, operations: source, faults: [] } : source;
  const { model, recorder } = history.meta ?? {};
  const namedModel = typeof model === 'string' ? modelNamed(model) : undefined;
  if (namedModel !== undefined) return namedModel;
  const matches = registeredModels.filter(({ fits }) => fits(history));
  // Users of Jepsen expect its verdict, not that of a stricter model.
  const jepsenModel = recorder === 'jepsen' ? matches.find(({ stricter }) => stricter) : undefined;
  return jepsenModel ?? matches[0];
}
