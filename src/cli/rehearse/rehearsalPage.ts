/** Renders an upgrade rehearsal (steps, environment, result) as an HTML page for reviewers. */
import { describeEnvironment, type RehearsalPlan } from '../../../chaos';
import { html } from '../../../reports/writers/markup';
import { plainPage } from '../../../reports/writers/plainPage';
import { table } from '../../../reports/writers/table';
import { bytesText } from '../../advice';
import {
  findingsText,
  planTitle,
  verdictOf,
  verdictText,
  type RehearsalOutcome,
} from './rehearsalText';
import { verdictLabels } from '../../../reports/runReport';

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
  const sentences = verdictText(verdict, outcome).trim().split('\n');
  const warnings = plan.warnings.map(
    ({ what, remedy }) =>
      html`<p>
        <span class="pill unknown">warning</span> ${what}. Before the real upgrade: ${remedy}.
      </p>`,
  );
  const seconds = (count: number | undefined) => count?.toFixed(1).concat(' s');
  const steps = outcome.steps.map((step) => [
    step.what,
    seconds(step.seconds),
    seconds(step.pauseSeconds),
  ]);
  const columns = [
    { title: 'step' },
    { title: 'duration', look: 'number' },
    { title: 'longest write pause', look: 'number' },
  ];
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
    html`<header><h1>${title}</h1></header>
      <section>
        <p><span class="pill ${verdict}">${verdictLabels[verdict]}</span> ${sentences[0]}</p>
        ${sentences.slice(1).map((text) => html`<p>${text}</p>`)} ${warnings}
      </section>
      <section>
        <h2>Steps</h2>
        ${table(columns, steps)} ${findings === '' ? undefined : html`<pre>${findings}</pre>`}
      </section>
      <section>
        <h2>Environment</h2>
        ${table([{}, {}], Object.entries(details))}
      </section>`,
  );
}
