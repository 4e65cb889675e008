/** Renders the checks of a run, collapsed by verdict, and the reasons of an inconclusive run. */
import { capitalized, counted, truncate } from '../../../src/base/helpers/words';
import type { RootCause } from '../../verdict/diagnose';
import {
  evidencePhrases,
  groupDigits,
  overallVerdict,
  verdictLabels,
  stateOf,
  checkStates,
  type PropertyResult,
  type RunReport,
} from '../../result/runReport';
import { anchorOf, linkTo } from './anchors';
import { counterexampleBody } from './counterexampleBody';
import { collapsible, html, type Markup, type Content, tag, pill, section, tags } from './markup';
import { checkMatrix, hasSeveralWorkloads, type MatrixEntry } from './matrix';
import { table } from './table';

/** The top of an inconclusive run's page shows this many reasons; the checks have all of them. */
const REASONS_SHOWN_MAX = 5;
const REASON_LENGTH_MAX = 400;

const groupLabels = { ...verdictLabels, known: 'known failure' } as const;

/** Renders a matrix of checks by workload for each target. */
function matrices(properties: readonly PropertyResult[]): Content {
  const entryOf = (property: PropertyResult): MatrixEntry => {
    const group = stateOf(property);
    const state = group === 'fail' ? 'new' : group;
    return { property, state, label: groupLabels[group], href: linkTo(anchorOf(property)) };
  };
  const targets = [...Map.groupBy(properties, ({ target }) => target)];
  return targets.map(([target = 'all targets', results]) => [
    targets.length > 1 && tag('h3', target),
    checkMatrix(results.map(entryOf)),
  ]);
}

/** Without a counterexample, the card of a failure already has the id `property-ID`. */
function rowIdOf({ id, verdict, counterexample }: PropertyResult): string {
  return verdict === 'fail' && counterexample === undefined ? `row-${id}` : `property-${id}`;
}

export function checksSection(report: RunReport, causes: readonly RootCause[]): Markup {
  const { properties, histories } = report;
  const numbers = new Map(
    causes.flatMap((one, i) => one.properties.concat(one.symptoms).map((check) => [check, i + 1])),
  );
  // What follows a check's title. A failure only links to its finding, which explains it.
  const explanation = (check: PropertyResult): Content => {
    const [id, number] = [anchorOf(check), numbers.get(check)];
    if (number !== undefined) return tag('a.small', `finding ${number}`, { href: linkTo(id) });
    const example = tag('div', counterexampleBody(check, histories), { id });
    return [
      check.verdict !== 'ok' && tag('div.muted.small', check.reason),
      check.counterexample && collapsible('Counterexample', example),
    ];
  };
  const columns = ['check', { title: 'evidence', look: 'small muted' }];
  const groups = checkStates.map((group) => {
    const checks = properties
      .filter((check) => stateOf(check) === group)
      .sort((a, b) => (numbers.get(a) ?? 0) - (numbers.get(b) ?? 0));
    if (checks.length === 0) return undefined;
    const rows = checks.map((check) => [
      html`${check.title} ${explanation(check)}`,
      evidencePhrases(check.evidence).join(' · '),
    ]);
    const name = group === 'known' ? 'Known failures' : capitalized(groupLabels[group]);
    const count = pill(group === 'known' ? 'skipped' : group, groupDigits(checks.length));
    const content = table(columns, rows, { ids: checks.map(rowIdOf) });
    return collapsible([name, ' ', count], content, { class: 'properties', id: `checks-${group}` });
  });
  const matrix =
    hasSeveralWorkloads(properties) && collapsible('By workload', matrices(properties));
  return section('Checks', [groups, matrix], { id: 'checks', class: 'folds' });
}

/** Says why a run without new findings did not pass. Equal reasons are listed once. */
export function reasonsSection(properties: readonly PropertyResult[]): Markup | undefined {
  const inconclusive = properties.filter((property) => stateOf(property) === 'unknown');
  if (inconclusive.length === 0 || overallVerdict(properties) === 'fail') return undefined;
  const groups = [...Map.groupBy(inconclusive, ({ reason = '' }) => reason)];
  const entries = groups.slice(0, REASONS_SHOWN_MAX).map(([reason, [first, ...others]]) => {
    const more = others.length === 0 ? '' : ` and ${counted(others.length, 'other check')}`;
    const link = tag('a', first!.title, { href: linkTo(`property-${first!.id}`) });
    return [truncate(reason, REASON_LENGTH_MAX), tag('div.muted.small', ['Check: ', link, more])];
  });
  const all = tag('a', `All ${inconclusive.length} inconclusive checks`, {
    href: '#checks-unknown',
  });
  const list = [tag('ul.remarks', tags('li', entries)), groups.length > REASONS_SHOWN_MAX && all];
  return section('Why the run is inconclusive', list, { id: 'reasons' });
}
