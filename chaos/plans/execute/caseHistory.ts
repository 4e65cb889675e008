/** Records the requests of a case, and checks them by the rules for histories. */
import { judgeRules } from '../../../models';
import { HistoryRecorder } from '../../../src/history';
import { counterexampleOf } from '../../stage/checks/ruleCheckResult';
import { scriptRules } from '../../stage/recordings';
import { RequestLog } from '../../stage/requestLog';
import { CaseFailure, type Failure } from './failure';
import type { Execution } from './execution';

export class CaseHistory {
  private readonly recorder = new HistoryRecorder({
    clock: () => performance.now() * 1e6,
    meta: { judge: { rules: scriptRules } },
  });

  constructor(private readonly execution: Execution) {}

  begin(): void {
    new RequestLog().observe(this.execution.sender.client, this.recorder, this.execution.names);
  }

  /** The rules let a restarted member serve older revisions from its own state. */
  readonly noteRestart = (targets: readonly string[]): void => {
    this.recorder.fault({ fault: 'restart', phase: 'injected', targets });
  };

  check(isKnown: (failure: Failure) => boolean): void {
    if (this.execution.sender.isKubernetes) return;
    const results = judgeRules(this.recorder.history(), { findsCauses: false });
    for (const { check, violation } of results) {
      if (violation === undefined) continue;
      const { kind = check, message: actual, expected = check.title, traits = [] } = violation;
      const failure = { kind, symptom: `rule:${check.id}`, actual, expected, traits } as const;
      if (isKnown(failure)) continue;
      this.execution.lines.push(...counterexampleOf(violation, '').lines);
      throw new CaseFailure(failure);
    }
  }
}
