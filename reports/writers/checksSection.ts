/** Renders the checks of a run, collapsed by verdict, and the reasons of an inconclusive run. */
import { groupBy } from '../../src/basics/lists';
import { capitalized, counted } from '../../src/basics/words';
import type { RootCause } from '../diagnosis/diagnose';
import {
  evidencePhrases,
  groupDigits,
  overallVerdict,
  verdictLabels,
  type PropertyResult,
  type RunReport,
} from '../runReport';
import { anchorOf, linkTo } from './anchors';
import { counterexampleBody } from './counterexampleBody';
import { truncate } from './fit';
import { collapsible, html, type Markup } from './markup';
import { checkMatrix, hasSeveralWorkloads, type MatrixEntry } from './matrix';
import { table } from './table';

/** The top of an inconclusive run's page shows this many reasons; the checks have all of them. */
const REASONS_SHOWN_MAX = 5;
const REASON_LENGTH_MAX = 400;

const groupLabels = { ...verdictLabels, known: 'known failure' } as const;
const groupOrder = ['fail', 'unknown', 'known', 'ok', 'skipped'] as const;

function groupOf({ verdict, known }: PropertyResult): (typeof groupOrder)[number] {
  return known === undefined ? verdict : 'known';
}

/** Renders a matrix of checks by workload for each target. */
function matrices(properties: readonly PropertyResult[]): Markup {
  const entryOf = (property: PropertyResult): MatrixEntry => {
    const group = groupOf(property);
    const state = group === 'fail' ? 'new' : group;
    return { property, state, label: groupLabels[group], href: linkTo(anchorOf(property)) };
  };
  const targets = [...groupBy(properties, ({ target }) => target)];
  return html`${targets.map(([target, results]) => {
    const title = targets.length === 1 ? undefined : html`<h3>${target ?? 'all targets'}</h3>`;
    return html`${title} ${checkMatrix(results.map(entryOf))}`;
  })}`;
}

/** Returns what follows a check's title. A failure only links to its finding, which explains it. */
function explanation(property: PropertyResult, { numbers, unconfirmed }: CheckLinks) {
  const { verdict, reason } = property;
  const number = numbers.get(property);
  if (number !== undefined) {
    return html`<a class="small" href="${linkTo(anchorOf(property))}">finding ${number}</a>`;
  }
  const example = unconfirmed.get(property);
  return html`${verdict === 'ok' ? undefined : html`<div class="muted small">${reason}</div>`}
  ${example && collapsible('Counterexample', example)}`;
}

interface CheckLinks {
  /** The number of the finding that each failed check belongs to. */
  readonly numbers: ReadonlyMap<PropertyResult, number>;
  /** The counterexamples of checks that did not fail. */
  readonly unconfirmed: ReadonlyMap<PropertyResult, Markup>;
}

function checkTable(properties: readonly PropertyResult[], links: CheckLinks): Markup {
  const rows = properties.map((property) => [
    html`${property.title} ${explanation(property, links)}`,
    evidencePhrases(property.evidence).join(' · '),
  ]);
  // Without a counterexample, the card of a failure already has the id `property-ID`.
  const ids = properties.map(({ id, verdict, counterexample }) =>
    verdict === 'fail' && counterexample === undefined ? `row-${id}` : `property-${id}`,
  );
  return table([{ title: 'check' }, { title: 'evidence', look: 'small muted' }], rows, { ids });
}

export function checksSection(
  { properties, histories }: RunReport,
  causes: readonly RootCause[],
  unconfirmed: readonly PropertyResult[],
): Markup {
  const links: CheckLinks = {
    numbers: new Map(
      causes.flatMap((cause, i) =>
        [...cause.properties, ...cause.symptoms].map((check) => [check, i + 1]),
      ),
    ),
    unconfirmed: new Map(
      unconfirmed.map((check) => [
        check,
        html`<div id="${anchorOf(check)}">${counterexampleBody(check, histories)}</div>`,
      ]),
    ),
  };
  const groups = groupOrder.flatMap((group) => {
    const members = properties
      .filter((property) => groupOf(property) === group)
      .sort((a, b) => (links.numbers.get(a) ?? 0) - (links.numbers.get(b) ?? 0));
    if (members.length === 0) return [];
    const name = group === 'known' ? 'Known failures' : capitalized(groupLabels[group]);
    const look = group === 'known' ? 'skipped' : group;
    return html`<details class="properties" id="checks-${group}">
      <summary>${name} <span class="pill ${look}">${groupDigits(members.length)}</span></summary>
      ${checkTable(members, links)}
    </details>`;
  });
  const matrix = hasSeveralWorkloads(properties)
    ? collapsible('By workload', matrices(properties))
    : undefined;
  return html`<section id="checks" class="folds">
    <h2>Checks</h2>
    ${groups} ${matrix}
  </section>`;
}

/** Says why a run without new findings did not pass. Equal reasons are listed once. */
export function reasonsSection(properties: readonly PropertyResult[]): Markup | undefined {
  const inconclusive = properties.filter((property) => groupOf(property) === 'unknown');
  if (inconclusive.length === 0 || overallVerdict(properties) === 'fail') return undefined;
  const groups = [...groupBy(inconclusive, ({ reason = '' }) => reason)];
  const entries = groups.slice(0, REASONS_SHOWN_MAX).map(([reason, [first, ...others]]) => {
    const more = others.length === 0 ? '' : ` and ${counted(others.length, 'other check')}`;
    return html`<li>
      ${truncate(reason, REASON_LENGTH_MAX)}
      <div class="muted small">
        Check: <a href="${linkTo(`property-${first!.id}`)}">${first!.title}</a>${more}
      </div>
    </li>`;
  });
  const allLink = html`<a href="#checks-unknown"
    >All ${inconclusive.length} inconclusive checks</a
  >`;
  return html`<section id="reasons">
    <h2>Why the run is inconclusive</h2>
    <ul class="remarks">
      ${entries}
    </ul>
    ${groups.length > REASONS_SHOWN_MAX ? allLink : undefined}
  </section>`;
}
