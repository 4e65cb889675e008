/** Test helper: returns the rule results that a run would report for a history. */
import { judgeRules } from '../../../models';
import type { CheckResult } from '../../../reports';
import type { History } from '../../../src/history';
import { ruleCheckResults } from './rules';

export function checkRules(
  history: History,
  name: string,
  refusal?: string,
): readonly CheckResult[] {
  return ruleCheckResults(judgeRules(history), { history, name, refusal });
}
