/**
 * Renders a checked history as a self-contained HTML page: operations by process on a time axis,
 * their linearization points, the state after each operation, and any counterexamples.
 *
 * The verdict and the counterexamples are plain markup and readable without scripts.
 * `page/linearization.js` draws the timeline from compressed columns and renders only the visible
 * part, so that even 100,000 operations scroll smoothly.
 */
import { deflateSync } from 'node:zlib';

import type { Picture, PartitionPicture, RuleResult } from '../../../models';
import { counted, plural } from '../../../src/base/helpers/words';
import type { History, Operation } from '../../../src/history';
import { timeScaleOf } from '../../result/clock';
import { encodeColumns } from './columns';
import { contradictionOf } from '../../result/contradictions';
import { faultWindows, nemesisWindows } from '../../result/faultWindows';
import { pageFiles, pageScript } from './assets';
import { verdictLabels, type Contradiction, type Verdict } from '../../result/runReport';
import {
  contradictionProof,
  contradictionSteps,
  contradictionTitle,
  operationRow,
} from './contradictionCard';
import {
  html,
  htmlDocument,
  tag,
  tags,
  section,
  pill,
  withScript,
  type Markup,
  type Content,
} from './markup';
import { table } from './table';
import { zoomButtons, barLegend } from './pictureControls';

export interface CheckPage {
  readonly title: string;
  readonly history: History;
  readonly picture: Picture;
  readonly rules: readonly RuleResult[];
}

const styles = ['page.css', 'steps.css', 'checkPage.css'];

const PARTS_LISTED_MAX = 500;

function compressJson(value: unknown): string {
  return deflateSync(Buffer.from(JSON.stringify(value))).toString('base64');
}

function partData(part: PartitionPicture, indexes: ReadonlyMap<number, number>): object {
  const { key, verdict, order, states, counterexample } = part;
  const indexOf = (operation: Operation): number => indexes.get(operation.id)!;
  return {
    key: key ?? '',
    verdict,
    states,
    order: order.map((id) => indexes.get(id)!),
    ...(counterexample && {
      culprit: indexOf(counterexample.culprit),
      core: counterexample.operations.map(indexOf),
      context: counterexample.context.map(indexOf),
    }),
  };
}

const faultColours = ['#d1495b', '#2e86ab', '#8f5a9c', '#3c9d8f'];

function faultData({ faults }: History, place: (time: number) => number): readonly object[] {
  const hasPhases = faults.some(({ phase }) => phase === 'inject');
  const windows = hasPhases ? faultWindows(faults) : nemesisWindows(faults);
  const names = [...new Set(windows.map(({ fault }) => fault))];
  return windows.map(({ fault, targets, start, end }) => ({
    name: [fault, ...targets].join(' '),
    colour: faultColours[names.indexOf(fault) % faultColours.length],
    start: place(start) / 1e9,
    // A fault that never ended gets `null`, because JSON has no Infinity.
    end: end === Infinity ? null : place(end) / 1e9,
  }));
}

const verdictRanks = { fail: 0, unknown: 1, ok: 2 };

/** Sorts failed partitions first. The drop-down list and the page data share this order. */
function worstFirst(parts: readonly PartitionPicture[]): readonly PartitionPicture[] {
  return parts.toSorted((a, b) => verdictRanks[a.verdict] - verdictRanks[b.verdict]);
}

function pageData({ history, picture }: CheckPage): object {
  const { place, unit, seconds } = timeScaleOf(history.operations);
  const operations = history.operations.map((operation) => ({
    ...operation,
    call: place(operation.call),
    return: place(operation.return),
  }));
  const indexes = new Map(operations.map(({ id }, i) => [id, i]));
  return {
    unit,
    seconds,
    columns: encodeColumns(operations),
    faults: faultData(history, place),
    descriptions: compressJson(picture.descriptions),
    parts: compressJson(worstFirst(picture.parts).map((part) => partData(part, indexes))),
  };
}

const orderLabels = { ...verdictLabels, ok: 'linearizable', fail: 'not linearizable' };

function verdictLabel({ verdict, hasOrder }: Pick<Picture, 'verdict' | 'hasOrder'>): string {
  return hasOrder ? orderLabels[verdict] : verdictLabels[verdict];
}

/** Returns the overall verdict. A failed check fails the page even if the history linearizes. */
function summaryOf({ picture, rules }: CheckPage): { verdict: Verdict; text: string } {
  const failedCount = rules.filter(({ verdict }) => verdict === 'fail').length;
  const { verdict } = picture;
  if (verdict === 'fail' || failedCount === 0) return { verdict, text: verdictLabel(picture) };
  return { verdict: 'fail', text: counted(failedCount, 'failed check') };
}

/** Renders a section for each failed check, with its explanation. */
function failedCheckSections(rules: readonly RuleResult[]): Content {
  return rules.map(({ verdict, promise, violation }) => {
    if (verdict !== 'fail' || violation === undefined) return undefined;
    const { message, lines = [] } = violation;
    const content = [tag('p', message), lines.length > 0 && tag('ul.small', tags('li', lines))];
    return section(html`Check failed: "${promise}"`, content, { class: 'broken' });
  });
}

function header(page: CheckPage): Markup {
  const { title, history, picture } = page;
  const { parts, model } = picture;
  const { verdict, text } = summaryOf(page);
  const failedCount = parts.filter((part) => part.verdict === 'fail').length;
  const failedNote = failedCount === 0 ? '' : `, ${failedCount} failed`;
  return html`<header>
    <h1><span class="pill ${verdict}">${text}</span> ${title}</h1>
    <div class="facts">
      <span><b>${history.operations.length}</b> operations</span>
      <span>model <b>${model}</b></span>
      <span><b>${parts.length}</b> ${plural(parts.length, 'partition')}${failedNote}</span>
    </div>
  </header>`;
}

function contradictionCard(
  contradiction: Contradiction,
  hasClock: boolean,
  title = contradictionTitle(contradiction),
): Markup {
  const rows = contradiction.operations.map((operation) => operationRow(operation, hasClock));
  return html`<section class="broken">
    <div class="bar">
      <h2>${title}</h2>
      <button class="right" data-error="${contradiction.key ?? ''}">Show on the timeline</button>
    </div>
    <p>${contradiction.message}</p>
    ${contradictionSteps(contradiction, rows)}
    ${contradictionProof(contradiction, contradiction.message)}
  </section>`;
}

function ruleSection(rules: readonly RuleResult[]): Content {
  const rows = rules.map(({ promise, verdict, looked, violation, reason }) => [
    [promise, tag('div.muted.small', violation?.message ?? reason)],
    pill(verdict, verdictLabels[verdict]),
    looked,
  ]);
  return rows.length > 0 && section('Other checks', table([{}, {}, { look: 'number' }], rows));
}

function partitionSelector({ parts, hasOrder }: Picture): Content {
  const optionOf = ({ key = '', verdict }: PartitionPicture, value: number): Markup =>
    tag('option', `${key} (${verdictLabel({ verdict, hasOrder })})`, { value });
  const options = worstFirst(parts).slice(0, PARTS_LISTED_MAX).map(optionOf);
  return parts.length > 1 && tag('label.small', ['key ', tag('select', options, { id: 'part' })]);
}

function pictureSection(picture: Picture): Markup {
  return html`<section>
    <div class="bar">
      <h2>Operations${picture.hasOrder ? ' and their linearization points' : ''}</h2>
      ${partitionSelector(picture)}
      <span class="right"></span>
      <button data-key="e" title="jump to the error (e)">Jump to the error</button>
      <button data-key="p" title="previous in the order (p)">‹</button>
      <button data-key="n" title="next in the order (n)">›</button>
      ${zoomButtons}
    </div>
    ${barLegend}
    <div id="linearization"></div>
    <div id="details" class="details muted" aria-live="polite">
      Click an operation. Keys: arrows move, + and − zoom, 0 shows all, n and p step through the
      order, e jumps to the error.
    </div>
    <noscript><p>The timeline needs JavaScript. The verdict is shown above.</p></noscript>
  </section>`;
}

export function writeCheckPage(page: CheckPage): string {
  const { history, picture, rules, title } = page;
  const describe = new Map(history.operations.map(({ id }, i) => [id, picture.descriptions[i]!]));
  const { unit, place } = timeScaleOf(history.operations);
  const cards = picture.parts.flatMap(({ counterexample, failureTitle, key }) => {
    if (counterexample === undefined) return [];
    const nameOf = ({ id }: Operation): string => describe.get(id) ?? String(id);
    const contradiction = contradictionOf(counterexample, nameOf, (time) => place(time) / 1e9);
    const heading = failureTitle && (key ? `${failureTitle} (key ${key})` : failureTitle);
    return [contradictionCard(contradiction, unit === 's', heading)];
  });
  const body = html`${header(page)} ${failedCheckSections(rules)} ${cards}
  ${pictureSection(picture)} ${ruleSection(rules)}
  ${withScript(pageData(page), pageScript('checkPage.js'))}`;
  return htmlDocument(`${summaryOf(page).text} · ${title}`, pageFiles(...styles), body);
}
