/** Runs `crucible verify` in a run directory, which is tested for write access first. */
import { verify, type VerifyOptions } from '../../../chaos';
import type { TestRun } from '../../../chaos/baseline/baseline';
import { planCounts } from '../../../chaos/baseline/sequentialPlans';
import type { Diff } from '../../../chaos/reach/diff';
import { narrowed } from '../../../chaos/verify/narrowing';
import { kubernetesCheck } from '../../simulator/sweep/kubernetesCheck';
import { simulationCheck } from '../../simulator/sweep/simulationCheck';
import { progressOf, runOnBuilds, type Baseline } from '../baselineOptions';
import { runWithReport, type FinishedRun, type ReportedRunPlan } from '../runWithReport';

export type VerifyRequest = Omit<VerifyOptions, 'directory' | 'simulate'> &
  Omit<ReportedRunPlan, 'title' | 'target' | 'signal'> & {
    readonly diff?: Diff | undefined;
    readonly baseline?: Baseline | undefined;
  };

export async function runVerify(request: VerifyRequest): Promise<FinishedRun> {
  const { target, baseline, profile = 'etcd', seed, deadlineSeconds } = request;
  const plan = { ...request, title: `verify ${target.kind}`, target: target.kind };
  const check = profile === 'kubernetes' ? kubernetesCheck : simulationCheck;
  // A user who asks for few cases gets as few plans for the comparison of responses.
  const planCount = request.isQuick
    ? planCounts.short
    : Math.min(planCounts.usual, request.amounts.cases || planCounts.short);
  const hasKnownFindings = request.known !== undefined || baseline !== undefined;
  return runWithReport(plan, (directory, { command, onTarget, earlier }) => {
    const runTests = (run: TestRun) => {
      const progress = progressOf(run, request.progress);
      const simulate: VerifyOptions['simulate'] = (amount, { signal, report }) =>
        check({
          amount,
          seed,
          directory: run.directory,
          signal,
          progress: { ...progress, update: report },
        });
      const options = {
        ...request,
        ...run,
        progress,
        simulate,
        hasKnownFindings,
        ...(run.side === 'target' && { onTarget }),
      };
      return verify(run.only ? narrowed(options, run.only) : options, command);
    };
    return runOnBuilds({
      ...request,
      profile,
      deadlineSeconds,
      planCount,
      directory,
      earlier,
      runTests,
    });
  });
}
