/** Renders the findings on a run's page: a numbered list, then a card for each finding. */
import type { Category } from '../../models/check';
import type { RootCause } from '../diagnosis/diagnose';
import { causeTitle, describeScript, scripted } from '../diagnosis/findingText';
import type { NamedHistory, PropertyResult } from '../runReport';
import { anchorOf, findingAnchor, linkTo } from './anchors';
import { bugReportPaths } from './bugReport';
import { checkEntry, counterexampleBody, repeatsObservation } from './counterexampleBody';
import { detailRow, findingMarkup } from './findingDetails';
import { collapsible, html, type Markup } from './markup';
import { checksOf, placesOf } from './timelinePlaces';

/** The CSS class of each category. The three classes differ in their fill as well as in colour. */
const severities: Readonly<Record<Category, 'high' | 'medium' | 'low'>> = {
  data: 'high',
  outage: 'high',
  reads: 'medium',
  access: 'medium',
  locks: 'medium',
  events: 'medium',
  resources: 'low',
  other: 'low',
  api: 'low',
};

function severityOf({ harm, known }: RootCause): string {
  return `severity-${known === undefined ? severities[harm] : 'known'}`;
}

function label({ number, cause: { harm, known } }: Card): Markup {
  return html`<span class="ordinal">${number}</span>
    <span class="pill">${known === undefined ? harm : 'known'}</span>`;
}

/** Renders the title. The id of the upstream issue is not broken at its hyphen. */
function titleMarkup(cause: RootCause): Markup {
  const title = causeTitle(cause);
  const issue = `(${cause.upstream?.id})`;
  const at = cause.upstream === undefined ? -1 : title.lastIndexOf(issue);
  if (at < 0) return html`${title}`;
  const [before, after] = [title.slice(0, at), title.slice(at + issue.length)];
  return html`${before}<span class="issue">${issue}</span>${after}`;
}

function traceAnchor({ number }: Card): string {
  return `trace-${number}`;
}

/** A finding with its rendered counterexample, which is undefined if there is nothing to show. */
interface Card {
  /** The position in the list, starting at 1. The terminal prints the same number. */
  readonly number: number;
  readonly cause: RootCause;
  readonly evidence: Markup | undefined;
}

function listEntry(card: Card, histories: readonly NamedHistory[]): Markup {
  const { number, cause, evidence } = card;
  const [place] = placesOf(checksOf(cause)[0], histories);
  const [anchor, text] = place ? [place.anchor, 'timeline'] : [traceAnchor(card), 'trace'];
  const name = `${text} of finding ${number}`;
  const link = html`<a class="small" href="${linkTo(anchor)}" aria-label="${name}">${text}</a>`;
  return html`<li class="${severityOf(cause)}">
    ${label(card)}
    <a class="title" href="${linkTo(findingAnchor(number))}">${titleMarkup(cause)}</a>
    ${evidence && link}
  </li>`;
}

function bugReportRows({ cause, number }: Card): Markup {
  const paths = bugReportPaths(cause, number);
  const script = scripted(cause).counterexample?.script;
  const link = (path: string): Markup => html`<a href="${path}">${path}</a>`;
  return html`${detailRow('bug report', link(paths.report))}
  ${detailRow('script', html`${script?.text && link(paths.script)} ${describeScript(script)}`)}`;
}

function cardMarkup(card: Card, histories: readonly NamedHistory[]): Markup {
  const { number, cause, evidence } = card;
  const { title, id } = cause.witness;
  const relatedChecks = (
    heading: string,
    checks: readonly PropertyResult[],
  ): Markup | undefined => {
    const entries = checks.map((check) => checkEntry(check, histories));
    return checks[0] && collapsible(`${heading} (${checks.length})`, html`${entries}`);
  };
  const trace = evidence && html`<div id="${traceAnchor(card)}">${evidence}</div>`;
  const rows = html`${trace && detailRow('counterexample', trace)}
  ${detailRow('failed check', html`${title} <code class="muted">${id}</code>`)}
  ${bugReportRows(card)}`;
  return html`<article class="cause ${severityOf(cause)}" id="${findingAnchor(number)}">
    <details id="${anchorOf(cause.witness)}" ${number === 1 ? 'open' : ''}>
      <summary>
        ${label(card)}
        <h3 class="title">${titleMarkup(cause)}</h3>
      </summary>
      <div class="content">
        ${findingMarkup(repeatsObservation(cause.witness) ? { ...cause, seen: '' } : cause, rows)}
        ${relatedChecks('Other checks with this finding', cause.properties.slice(1))}
        ${relatedChecks('Checks that probably failed for the same reason', cause.symptoms)}
      </div>
    </details>
  </article>`;
}

export function findingsSection(
  causes: readonly RootCause[],
  histories: readonly NamedHistory[],
): Markup | undefined {
  if (causes.length === 0) return undefined;
  const cards = causes.map((cause, i): Card => {
    const evidence = counterexampleBody(checksOf(cause)[0], histories, cause.seen);
    return { number: i + 1, cause, evidence };
  });
  // The card of a single finding is numbered and open, so a list would only repeat its title.
  const list = html`<section>
    <h2>Findings <span class="muted small">most severe first</span></h2>
    <ol class="causes">
      ${cards.map((card) => listEntry(card, histories))}
    </ol>
  </section>`;
  return html`<div id="findings">
    ${cards.length > 1 ? list : undefined} ${cards.map((card) => cardMarkup(card, histories))}
  </div>`;
}
