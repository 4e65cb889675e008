/** Exports the consistency models, the rules, and `judge`, which checks a history with them. */

export { checkLinearizable } from './checker/linearizability';
export type { CheckOptions, SplitCheck, PartVerdict, Verdict } from './checker/linearizability';
export { Budget } from './checker/budget';
export type { BudgetOptions, SearchProgress } from './checker/budget';
export type { Explanation, Partition, Rejection } from './checker/decider';
export { plainDescription } from './checker/explain';
export { withOriginals } from './deciders';
export { ILLEGAL } from './model';
export type { Effect, Model } from './model';
export { checkModel } from './authoring/checkModel';
export type { CheckModelOptions } from './authoring/checkModel';
export { guardedModel } from './authoring/guardedModel';
export { ModelError } from './modelError';
export { answeringCounter } from './objects/answeringCounter';
export { map } from './objects/map';
export { register } from './objects/register';
export { etcdRegister } from './etcd/etcdRegister';
export { etcd } from './etcd/etcd';
export { kv } from './objects/kv';
export { Dependence, type Moment } from './judge/dependence';
export { findLostWrites } from './judge/lostWrites';
export {
  builtInModelLike,
  modelFor,
  modelNamed,
  registeredModels,
  registerModel,
} from './registry';
export type { RegisteredModel } from './registry';
export { set } from './objects/set';
export { multiRegister } from './objects/multiRegister';
export { versionedRegister } from './objects/versionedRegister';
export { listAppend } from './listAppend/listAppend';
export { longFork } from './jepsen/longFork';
export { revisionedKv, versionedKv } from './objects/versionedKv';
export { queue } from './objects/queue';
export { bank } from './jepsen/bank';
export { counter } from './jepsen/counter';
export { setFull } from './jepsen/setFull';
export { totalQueue } from './jepsen/totalQueue';
export { lock, mutex, reentrantLock } from './objects/lock';
export { monotonicReads, readYourWrites, sequential } from './sessions/sessionModels';
export { matchersWith } from './matcher';
export type { LinearizabilityMatchers } from './matcher';
export { defineCheck, findingOf } from './check';
export type { Check, Crash, Finding, FindingDetails, FindingKind, OffendingStep } from './check';
export { isSentByKubernetes } from './etcd/kubernetesRequests';
export { findingKinds } from './findingKinds';
export { checkAgreement } from './rules/agreement';
export { checkFencing } from './rules/fencing';
export { Replay, replayOf } from './etcd/replay';
export type { RuleResult, Violation } from './rules/rule';
export { checkWatches } from './rules/watch';
export { LoggedChanges } from './rules/loggedChanges';
export { missedBy } from './rules/watchExpectations';
export { checkEtcdRules } from './rules/rules';
export type { RuleName } from './rules/catalogue';
export type { RunMetadata, RulesOptions } from './rules/subject';
export { linearizable, violationOfModel } from './judge/modelChecks';
export { withoutMembers } from './rules/causes/finalReads';
export { judgeRules, modelsOf } from './judge/selection';
export { EXPLAIN_MS_DEFAULT, judge, judgeAsync } from './judge/judge';
export type {
  Judgement,
  JudgeLimits,
  ModelResult,
  SearchRequest,
  StricterResult,
} from './judge/judge';
export { JudgeOptionsError } from './rules/judgeOptions';
export type { JudgeOptions } from './rules/judgeOptions';
export { lease } from './etcd/lease';
export { counterexamples, explainFailure } from './explain/counterexample';
export type { Counterexample, CounterexampleOptions } from './explain/counterexample';
export type { Picture, PartitionPicture } from './explain/picture';
