/** Renders an upgrade rehearsal (steps, environment, result) as an HTML page for reviewers. */
import { describeEnvironment, type RehearsalPlan } from '../../../chaos';
import { pill, tag, tags, section } from '../../../reports/write/html/markup';
import { table, numeric } from '../../../reports/write/html/table';
import { bytesText } from '../../etcd/advice';
import {
  findingsText,
  planTitle,
  verdictOf,
  verdictText,
  type RehearsalOutcome,
} from './rehearsalText';
import { verdictLabels } from '../../../reports/result/runReport';
import { plainPage } from '../../../reports/write/html/assets';

export interface RehearsalContext {
  readonly name: string | undefined;
  readonly sources: readonly string[];
  readonly startedAt: Date;
  /** The command line that repeats the upgrade rehearsal. */
  readonly command: string;
}

export function rehearsalPage(
  plan: RehearsalPlan,
  outcome: RehearsalOutcome,
  context: RehearsalContext,
): string {
  const title = `Rehearsal: ${planTitle(plan, context.name)}`;
  const verdict = verdictOf(outcome);
  const [first, ...sentences] = verdictText(verdict, outcome).trim().split('\n');
  const result = [pill(verdict, verdictLabels[verdict]), ` ${first}`];
  const warnings = plan.warnings.map(({ what, remedy }) => [
    pill('unknown', 'warning'),
    ` ${what}. Before the real upgrade: ${remedy}.`,
  ]);
  const seconds = (count: number | undefined) => count?.toFixed(1).concat(' s');
  const steps = outcome.steps.map((step) => [
    step.what,
    seconds(step.seconds),
    seconds(step.pauseSeconds),
  ]);
  const columns = ['step', ...numeric('duration', 'longest write pause')];
  const findings = outcome.steps.map(findingsText).join('');
  const details = {
    when: context.startedAt.toISOString(),
    data: context.sources.join(', '),
    command: context.command,
    database: bytesText(plan.databaseBytes),
    ...describeEnvironment(),
  };
  return plainPage(
    title,
    tag('header', tag('h1', title)),
    tag('section', tags('p', [result, ...sentences, ...warnings])),
    section('Steps', [table(columns, steps), findings && tag('pre', findings)]),
    section('Environment', table([], Object.entries(details))),
  );
}
