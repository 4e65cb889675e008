/** Renders a failed simulation as one HTML page: the invariant, the steps and a diagram. */
import { describeFault, describeRequests, describeSwarm, renderColumns } from '..';
import type { SimOutcome } from '..';
import { html, htmlDocument } from '../../../reports/writers/markup';
import type { StoredFailure } from './storedFailure';
import { lamportDiagram } from './lamport';

const LOG_LINES = 400;

const STYLE = `
body { font: 14px/1.45 system-ui, sans-serif; margin: 2rem; color: #111827; background: #fff; }
main { max-width: 76rem; }
pre { background: #f8fafc; padding: .75rem; overflow: auto; font-size: 12px; }
.lamport { font-family: system-ui, sans-serif; max-width: none; }
.wide { overflow: auto; }
dt { font-weight: 600; }
dd p { margin: 0; }
`;

export function failurePage(
  { plan, violation, triage }: StoredFailure,
  outcome: SimOutcome,
): string {
  const { invariant, sentence, details, timeMs, event } = violation;
  const members = plan.members + (plan.spares ?? 0);
  const records = outcome.records();
  const steps = [
    ...plan.faults.map((fault) => ({ atMs: fault.atMs, text: describeFault(fault) })),
    ...describeRequests(plan),
  ].sort((a, b) => a.atMs - b.atMs);
  const body = html`<h1>${invariant} is violated</h1>
    <dl>
      <dt>Expected</dt>
      <dd>${sentence}</dd>
      <dt>Actual</dt>
      <dd><pre>${details}</pre></dd>
      <dt>When</dt>
      <dd>${(timeMs / 1000).toFixed(3)} s, event ${event}, seed ${plan.seed}</dd>
      <dt>Triage</dt>
      <dd>${(triage ?? 'none').split('\n').map((line) => html`<p>${line}</p>`)}</dd>
      <dt>Cluster</dt>
      <dd>${describeSwarm(plan)}</dd>
    </dl>
    <h2>Steps</h2>
    <ol>
      ${steps.map(({ text }) => html`<li>${text}</li>`)}
    </ol>
    <h2>Messages at the end</h2>
    <div class="wide">${lamportDiagram(outcome.messages(), records, members)}</div>
    <h2>Log</h2>
    <pre>${renderColumns(records, members, LOG_LINES)}</pre>`;
  return htmlDocument(`${invariant}, seed ${plan.seed}`, STYLE, body);
}
