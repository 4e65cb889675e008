/** Exports `Stage` (a running cluster with clients and faults) and the runner for its tests. */
export { Clients } from './clients';
export { OutOfTime, Undecided } from '../time/errors';
export { MemberCrash, unlessUnsupported, Unsupported } from './errors';
export type { MemoryOptions } from './memory';
export { watchMark, type StepMark } from './trace';
export { hasResponse } from './session';
export { Stage } from './stage';
export { inParallel } from './writer';
export type { WriteOptions } from './writer';
export { clusterOptionsOf, isInProfile, notRunResult, runTest } from './runTest';
export { stoppedResult, stopReasonOf } from './runTest';
export type { TestRun, RunTestOptions } from './runTest';
export { hasTag } from './test';
export type { ClusterTest, MakeCluster, RunSettings, TestContext } from './test';
export {
  noVerdict,
  pass,
  suspiciousVerdict,
  unconfirmedVerdict,
  allOf,
  violation,
  withoutProof,
} from './verdict';
export type { FailVerdict, ProvenFinding, TestVerdict } from './verdict';
