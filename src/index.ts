/**
 * The library: models, the linearizability checker and histories. It has no dependencies.
 *
 * ```ts
 * import { checkLinearizable, models, readHistory } from 'raft-crucible';
 *
 * const { verdict, explanation } = checkLinearizable(readHistory(text), models.register());
 * ```
 */

import {
  checkLinearizable as check,
  etcd,
  etcdRegister,
  kv,
  register,
  lease,
  lock,
  multiRegister,
  queue,
  reentrantLock,
  revisionedKv,
  set,
  versionedKv,
  versionedRegister,
  answeringCounter,
  map,
  bank,
  counter,
  listAppend,
  longFork,
  mutex,
  setFull,
  totalQueue,
  monotonicReads,
  readYourWrites,
  sequential,
  explainFailure as explain,
  guardedModel,
  type CheckOptions,
  type Counterexample,
  type CounterexampleOptions,
  type Model,
  type RuleResult as FullRuleResult,
  type Verdict,
  type Violation,
} from '../models';
import type { Widened } from './base/helpers/widened';
import {
  requireHistory,
  requireModel,
  withNormalizedOutputs,
  type History,
  type HistoryRecorderOptions as RecorderOptions,
  type Operation,
} from './history';
import { processDefaults } from './threads/processDefaults';

/** Factories for the built-in models. Each call returns a new model with the given options. */
export const models = {
  register,
  etcdRegister,
  versionedRegister,
  multiRegister,
  kv,
  versionedKv,
  revisionedKv,
  etcd,
  reentrantLock,
  map,
  answeringCounter,
  set,
  queue,
  lock,
  lease,
  setFull,
  totalQueue,
  mutex,
  counter,
  bank,
  longFork,
  listAppend,
  sequential,
  monotonicReads,
  readYourWrites,
} as const;

/** Wraps a user's model in error guards; built-in ones (`deciders`, `criterion`) need none. */
function guardIfCustom<State>(userModel: Model<State>): Model<State> {
  const model = requireModel(userModel);
  return model.deciders === undefined && model.criterion === undefined
    ? guardedModel(model)
    : model;
}

/**
 * Checks whether a history is linearizable with respect to a model. By default it uses this
 * process's clock and monitors its heap: a search that would fill the heap returns `unknown`.
 */
export function checkLinearizable<State>(
  history: History | readonly Operation[],
  model: Model<State>,
  options: CheckOptions = {},
): Verdict {
  const normalized = withNormalizedOutputs(requireHistory(history));
  return check(normalized, guardIfCustom(model), { ...processDefaults, ...options });
}

export interface FailureExplained {
  readonly verdict: Verdict;
  /** The minimal counterexamples; empty unless the verdict is `fail`. */
  readonly counterexamples: readonly Counterexample[];
}

/**
 * Checks a history, and returns the verdict with minimal counterexamples. There is one for each
 * partition that fails.
 */
export function explainFailure<State>(
  history: History | readonly Operation[],
  model: Model<State>,
  options: CounterexampleOptions = {},
): FailureExplained {
  const normalized = withNormalizedOutputs(requireHistory(history));
  return explain(normalized, guardIfCustom(model), { ...processDefaults, ...options });
}

/** The result of checking one rule, without the fields that only reports use. */
export interface RuleResult extends Omit<FullRuleResult, 'check' | 'violation'> {
  readonly violation?: Omit<Violation, 'culprit' | 'kind'>;
}

export { checkEtcdRules, checkModel, checkWatches, Replay, replayOf } from '../models';
export { ILLEGAL, modelFor, ModelError, modelNamed, registeredModels } from '../models';
export { linearizabilityMatchers } from './matcher';
export { checkInThreads } from './threads/checkInThreads';
export type { CheckProgress, ThreadedCheckOptions } from './threads/checkInThreads';
export type {
  CheckModelOptions,
  CheckOptions,
  Counterexample,
  CounterexampleOptions,
  Effect,
  Explanation,
  LinearizabilityMatchers,
  Model,
  PartVerdict,
  RegisteredModel,
  Rejection,
  RulesOptions,
  Verdict,
} from '../models';
export { detectFormat, encodeHistory, HistoryError, HistoryRecorder } from './history';
export { readHistory, writeHistory } from './history';
export type {
  EventType,
  FaultRecord,
  History,
  HistoryEvent,
  HistoryFormat,
  HistoryMeta,
  HistorySink,
  Invocation,
  Operation,
  Outcome,
  RecordedCompletion,
  WatchedChange,
  WatchLog,
  WritableFormat,
} from './history';
export interface HistoryRecorderOptions extends Widened<RecorderOptions, 'clock'> {}
