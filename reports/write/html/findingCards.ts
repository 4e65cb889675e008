/** Renders the findings on a run's page: a numbered list, then a card for each finding. */
import type { Category } from '../../../models/check';
import type { RootCause } from '../../verdict/diagnose';
import { causeTitle, describeScript, scripted } from '../findingText';
import type { NamedHistory, PropertyResult } from '../../result/runReport';
import { anchorOf, linkTo } from './anchors';
import { bugReportPaths } from '../bugReport';
import { checkEntry, counterexampleBody, repeatsObservation } from './counterexampleBody';
import { findingMarkup } from './findingDetails';
import { collapsible, html, type Markup, tag, type Content, section } from './markup';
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

/** Renders the title. The id of the upstream issue is not broken at its hyphen. */
function titleMarkup(cause: RootCause): Markup {
  const title = causeTitle(cause);
  const match = cause.knownDefect ?? cause.upstream;
  const issue = `(${match?.id})`;
  const at = match === undefined ? -1 : title.lastIndexOf(issue);
  if (at < 0) return html`${title}`;
  const [before, after] = [title.slice(0, at), title.slice(at + issue.length)];
  return html`${before}<span class="issue">${issue}</span>${after}`;
}

/** Renders a finding as a list entry and as a card. The terminal prints the same number. */
function findingViews(cause: RootCause, number: number, histories: readonly NamedHistory[]) {
  const { harm, known, witness, properties, symptoms } = cause;
  const severity = `severity-${known === undefined ? severities[harm] : 'known'}`;
  const label = html`<span class="ordinal">${number}</span>
    <span class="pill">${known === undefined ? harm : 'known'}</span>`;
  const [id, traceId] = [`finding-${number}`, `trace-${number}`];
  const evidence = counterexampleBody(checksOf(cause)[0], histories, cause.seen);
  const [place] = placesOf(checksOf(cause)[0], histories);
  const [anchor, text] = place ? [place.anchor, 'timeline'] : [traceId, 'trace'];
  const shortcut = { href: linkTo(anchor), 'aria-label': `${text} of finding ${number}` };
  const entry = html`<li class="${severity}">
    ${label} <a class="title" href="#${id}">${titleMarkup(cause)}</a>
    ${evidence && tag('a.small', text, shortcut)}
  </li>`;
  const paths = bugReportPaths(cause, number);
  const script = scripted(cause).counterexample?.script;
  const link = (href: string): Markup => tag('a', href, { href });
  const rows = {
    counterexample: evidence && tag('div', evidence, { id: traceId }),
    'failed check': html`${witness.title} <code class="muted">${witness.id}</code>`,
    'bug report': link(paths.report),
    script: html`${script?.text && link(paths.script)} ${describeScript(script)}`,
  };
  const related = (heading: string, checks: readonly PropertyResult[]): Content => {
    const entries = checks.map((check) => checkEntry(check, histories));
    return checks[0] && collapsible(`${heading} (${checks.length})`, entries);
  };
  const card = html`<article class="cause ${severity}" id="${id}">
    <details id="${anchorOf(witness)}" ${number === 1 ? 'open' : ''}>
      <summary>${label} ${tag('h3.title', titleMarkup(cause))}</summary>
      <div class="content">
        ${findingMarkup(repeatsObservation(witness) ? { ...cause, seen: '' } : cause, rows)}
        ${related('Other checks with this finding', properties.slice(1))}
        ${related('Checks that probably failed for the same reason', symptoms)}
      </div>
    </details>
  </article>`;
  return { entry, card };
}

export function findingsSection(
  causes: readonly RootCause[],
  histories: readonly NamedHistory[],
): Markup | undefined {
  if (causes.length === 0) return undefined;
  const views = causes.map((cause, i) => findingViews(cause, i + 1, histories));
  const [entries, cards] = [views.map(({ entry }) => entry), views.map(({ card }) => card)];
  const title = html`Findings <span class="muted small">most severe first</span>`;
  // The card of a single finding is numbered and open, so a list would only repeat its title.
  const list = cards.length > 1 && section(title, tag('ol.causes', entries));
  return tag('div', [list, cards], { id: 'findings' });
}
