/** `raft-crucible/chaos`: chaos tests in Jest, Vitest or `node:test`. See `withCluster.ts`. */

export { faults } from './vacuityCheck';
export type {
  CorruptionOptions,
  FileCallOptions,
  MessageOptions,
} from '../cluster/faults/aimedFaults';
export type { Aim, Fault } from '../cluster/faults/fault';
export type { WriteOptions } from '../stage';
export type { Capability, RunningCluster } from '../cluster/targets/target';
export type { HelperOptions } from '../cluster/targets/customStore';
export type { Address, MemberInfo } from '../cluster/targets/addresses';
export type { MemberSetup } from '../cluster/targets/memberSetup';
export type { Workload } from '../stage/workloads';
export { Refused } from '../../src/property/methods';
export { assertHolds, chaosMatchers } from './matcher';
export type { ChaosMatchers, RuleHistory, Rules } from './matcher';
export type { ClientsOptions, OwnWorkload, Turn } from './ownWorkload';
export type { LeakOptions } from './leaks';
export type { LiveHeap } from '../suites/leaks/meters';
export type { SweepOptions, SweepResult } from './sweep/options';
export { storageWorkload } from './storageWorkload';
export type { StorageOptions } from './storageWorkload';
export { makeFault } from './customFault';
export type { OwnFault } from './customFault';
export type { StoreOptions } from './store';
export type { TestClients, TestCluster } from './testCluster';
export { withCluster } from './withCluster';
export type { ClusterOptions } from './withCluster';
