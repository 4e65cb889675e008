/** Runs `crucible verify` in a run directory, which is tested for write access first. */
import { verify, type VerifyOptions } from '../../../chaos';
import { kubernetesCheck } from '../../simulator/sweep/kubernetesCheck';
import { simulationCheck } from '../../simulator/sweep/simulationCheck';
import { runWithReport, type FinishedRun, type ReportedRunPlan } from '../runWithReport';

export type VerifyRequest = Omit<VerifyOptions, 'directory' | 'simulate'> &
  Omit<ReportedRunPlan, 'title' | 'target' | 'signal'>;

export async function runVerify(request: VerifyRequest): Promise<FinishedRun> {
  const { target, profile, seed, progress } = request;
  const plan = { ...request, title: `verify ${target.kind}`, target: target.kind };
  const check = profile === 'kubernetes' ? kubernetesCheck : simulationCheck;
  return runWithReport(plan, async (directory, { command, onTarget, earlier }) => {
    const simulate: VerifyOptions['simulate'] = (amount, { signal, report }) => {
      const line = (text: string): void => progress.line(text);
      return check({ amount, seed, directory, signal, progress: { update: report, line } });
    };
    const hasKnownFindings = request.known !== undefined;
    return verify(
      { ...request, directory, onTarget, earlier, simulate, hasKnownFindings },
      command,
    );
  });
}
