/** The workloads by name. */
import { coordinationWorkload } from './coordination';
import { kubernetesWorkload } from './kubernetes/workload';
import { kvWorkload } from './kv';
import { registerWorkload } from './register';
import { txnWorkload, type TxnWorkloadOptions } from './txn';
import type { Workload } from './workload';

export { kubernetesWorkload } from './kubernetes/workload';
export { registerWorkload } from './register';
export { txnWorkload } from './txn';
export type { Workload } from './workload';

/** Workload factories by their command-line name. */
export const workloads: Readonly<
  Record<string, (options?: Pick<TxnWorkloadOptions, 'isolatesPastReads'>) => Workload>
> = {
  register: () => registerWorkload(),
  kv: () => kvWorkload(),
  txn: () => txnWorkload(),
  compaction: (options) => txnWorkload({ ...options, compaction: true }),
  coordination: () => coordinationWorkload(),
  kubernetes: () => kubernetesWorkload(),
};

export const workloadNames: readonly string[] = Object.keys(workloads);
