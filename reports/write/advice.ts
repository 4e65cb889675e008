/** Renders the output of `advise` (verdict, tables and recommendations) as text and as HTML. */
import {
  amountText,
  bytesText,
  countText,
  keyText,
  partNames,
  isAboutMemory,
  largestFirst,
  remedyText,
  sharedAdvice,
  type Estimate,
  type MemberAdvice,
  type MemoryParts,
  type SharedAdvice,
  type KeyWrites,
  type StoreAdvice,
  type WriteSummary,
} from '../../src/etcd/advice';
import { escapeChat } from '../../src/base/helpers/escapes';
import { COLUMNS_DEFAULT, fitLines, hanging } from '../../src/base/helpers/wrap';
import { adviceHeadline } from '../verdict/adviceVerdict';
import { html, pill, tags, tag, section } from './html/markup';
import { table, numeric } from './html/table';
import { plainPage } from './html/assets';

/** Memory components smaller than this are left out of the breakdown. */
const SHOWN_BYTES_MIN = 2 ** 20;
const KEY_WIDTH_MAX = 60;
/** The terminal shows this many keys, and details of a warning. HTML and JSON have them all. */
const KEYS_SHOWN = 5;
const DETAILS_SHOWN = 2;
/** The terminal omits keys with less than this share of the bytes of the most written one. */
const KEY_SHARE_MIN = 0.001;
const DAY_MS = 86_400_000;

type Row = readonly string[];

const memberColumns = ['member', 'etcd', 'memory', 'Raft log', 'database'] as const;
const memoryColumns = ['component', 'memory', 'range'] as const;

function memberRow({ url, version, memory, databaseBytes }: MemberAdvice): Row {
  const sizes = [memory.residentBytes, memory.parts?.log.bytes, databaseBytes];
  return [
    url,
    version || '-',
    ...sizes.map((size) => (size === undefined ? '-' : bytesText(size))),
  ];
}

function memoryRows({ memory: { parts } }: MemberAdvice): readonly Row[] {
  if (parts === undefined) return [];
  return Object.entries(partNames).flatMap(([name, label]) => {
    const { bytes, leastBytes, mostBytes }: Estimate = parts[name as keyof MemoryParts];
    if (bytes < SHOWN_BYTES_MIN) return [];
    return [[label, bytesText(bytes), `${bytesText(leastBytes)} to ${bytesText(mostBytes)}`]];
  });
}

function memberTitle({ url, version, memory: { residentBytes } }: MemberAdvice): string {
  const name = version === '' ? url : `${url}, etcd ${version}`;
  const size = residentBytes === undefined ? 'memory usage not reported' : bytesText(residentBytes);
  return `${name}: ${size}`;
}

function writesTitle({ seconds }: WriteSummary): string {
  return seconds === 0
    ? 'Most written keys since their creation'
    : `Most written keys in the last ${Math.round(seconds)} s`;
}

const keyColumns = ['key', 'size', 'writes', 'total'] as const;

function keyRow({ key, writes, bytes }: KeyWrites, seconds: number): Row {
  const shortKey = key.length > KEY_WIDTH_MAX ? `${key.slice(0, KEY_WIDTH_MAX - 1)}…` : key;
  const perMinute = 60 / seconds;
  const writesText =
    seconds === 0 ? `${amountText(writes, 'time')}` : `${countText(writes * perMinute)} per minute`;
  const totalText = seconds === 0 ? bytesText(bytes) : `${bytesText(bytes * perMinute)} per minute`;
  return [JSON.stringify(shortKey).slice(1, -1), bytesText(bytes / writes), writesText, totalText];
}

function keyRows({ writes }: StoreAdvice): readonly Row[] {
  return writes?.keys.map((key) => keyRow(key, writes.seconds)) ?? [];
}

function affectedMembersText(
  { urls, rule }: SharedAdvice,
  { members, missing }: StoreAdvice,
): string {
  if (members.length === 1 || urls.length === 0) return '';
  const everyMember = missing.length === 0 ? 'all members' : 'all reachable members';
  const source = largestFirst(members).find(
    ({ url, advice }) => urls.includes(url) && advice.some((one) => one.rule === rule),
  );
  const sourceText = source !== undefined && urls.length > 1 ? `; figures of ${source.url}` : '';
  return ` (${urls.length === members.length ? everyMember : urls.join(', ')}${sourceText})`;
}

/** Lists what was not inspected, so that missing data is not mistaken for a healthy cluster. */
function coverageNotes({
  notSeen,
  keysSeen,
  keys,
  fullScanSeconds,
}: StoreAdvice): readonly string[] {
  const notes = notSeen === undefined ? [] : [`Not checked: ${notSeen}.`];
  if (fullScanSeconds === undefined) return notes;
  const total = keys === undefined || keys < keysSeen ? 'the keys' : amountText(keys, 'key');
  const flag = `--seconds ${Math.ceil(fullScanSeconds / 60)}m`;
  return [
    ...notes,
    `Read ${countText(keysSeen)} of ${total}, to limit the load. For more, use ${flag}.`,
  ];
}

/** Says how old the table of known defects is, since etcd may have fixed others meanwhile. */
function defectsNotes({ defectsAsOf, at = '' }: StoreAdvice): readonly string[] {
  if (defectsAsOf === undefined) return [];
  const days = Math.floor((Date.parse(at) - Date.parse(defectsAsOf)) / DAY_MS);
  const age = days > 0 ? `, ${amountText(days, 'day')} ago` : '';
  return [`The table of known etcd defects is from ${defectsAsOf}${age}.`];
}

function adviceLine(advice: SharedAdvice, store: StoreAdvice): string {
  const knownSuffix = advice.known === undefined ? '' : `; known: ${advice.known}`;
  return `${advice.what}${affectedMembersText(advice, store)}${knownSuffix}`;
}

const levelOf = ({ level, known }: SharedAdvice) => (known === undefined ? level : 'known');

/** Returns the chat message: the headline, and a line per problem that known.yaml does not list. */
export function adviceMessage(store: StoreAdvice): string {
  const newProblems = sharedAdvice(store).filter(({ known }) => known === undefined);
  const lines = newProblems.map((advice) => `• ${advice.rule}: ${adviceLine(advice, store)}`);
  return [adviceHeadline(store), ...lines, ...coverageNotes(store)].map(escapeChat).join('\n');
}

/** Renders a remedy. Its command gets a line of its own, to be copied. */
function remedyLines(
  marker: string,
  remedy: SharedAdvice['remedies'][number],
  width: number,
): readonly string[] {
  const { how, ...rest } = remedy;
  if (remedy.command === undefined) return hanging(marker, remedyText(remedy), width);
  if (how === undefined) return [marker + remedy.command];
  return [...hanging(marker, `${remedyText(rest)}:`, width), ' '.repeat(marker.length) + how];
}

function detailLines({ details = [] }: SharedAdvice, width: number): readonly string[] {
  const hidden = details.length - DETAILS_SHOWN;
  const more = hidden > 0 ? [`and ${hidden} more, which --html and --json list`] : [];
  return [...details.slice(0, DETAILS_SHOWN), ...more].map((text) =>
    fitLines(`    ${text}`, width),
  );
}

function recommendationLines(item: SharedAdvice, store: StoreAdvice, width: number) {
  const title = `${levelOf(item).toUpperCase()}: ${adviceLine(item, store)} [${item.rule}]`;
  if (item.known !== undefined) return [fitLines(title, width)];
  const remedies = item.remedies.flatMap((remedy, i) =>
    remedyLines(`  ${item.inOrder === true ? `${i + 1}.` : '-'} `, remedy, width),
  );
  return [fitLines(title, width), ...detailLines(item, width), ...remedies];
}

/** Renders the most written keys. If the table is too wide, each key gets a line of its own. */
function writtenKeyLines(store: StoreAdvice, width: number): readonly string[] {
  const keys = store.writes?.keys.slice(0, KEYS_SHOWN) ?? [];
  const notable = keys.filter(({ bytes }) => bytes >= KEY_SHARE_MIN * keys[0]!.bytes);
  const rows = keyRows(store).slice(0, notable.length);
  if (rows.length === 0) return [];
  const wide = columns([keyColumns, ...rows]);
  if (wide.every((line) => line.length <= width)) return [writesTitle(store.writes!), ...wide];
  const [head, ...figures] = columns([keyColumns, ...rows].map((row) => row.with(0, '')));
  const lines = rows.flatMap(([key], i) => [`  ${key}`, figures[i]!]);
  return [writesTitle(store.writes!), `  ${keyColumns[0]}`, head!, ...lines];
}

/** Sums up the table of keys in one line, for a cluster whose writes cause no warning. */
function topKeyLines({ writes }: StoreAdvice): readonly string[] {
  const top = writes?.keys[0];
  if (top === undefined) return [];
  const [, size, writesText] = keyRow(top, writes!.seconds);
  return [`Most written key: ${keyText(top.key)}, ${size}, ${writesText}.`];
}

/** Renders the verdict first. The memory breakdown and the keys follow only if they matter. */
export function adviceText(store: StoreAdvice, width = COLUMNS_DEFAULT): string {
  const wrapped = (line: string): string => fitLines(line, width);
  const { members } = store;
  const affected = largestFirst(members).find(({ advice }) => advice.some(isAboutMemory));
  const memory = affected === undefined ? [] : memoryRows(affected);
  const hasKeyTable = members.some(({ advice }) => advice.length > 0);
  const notes = [...coverageNotes(store), ...defectsNotes(store)];
  const sections = [
    [wrapped(adviceHeadline(store))],
    members.length === 0 ? [] : columns([memberColumns, ...members.map(memberRow)]),
    memory.length === 0
      ? []
      : [wrapped(`Memory of ${affected!.url}`), ...columns([memoryColumns, ...memory])],
    hasKeyTable ? writtenKeyLines(store, width) : [],
    ...sharedAdvice(store).map((item) => recommendationLines(item, store, width)),
    [...(hasKeyTable ? [] : topKeyLines(store)), ...notes].map(wrapped),
  ];
  const texts = sections.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'));
  return `${texts.join('\n\n')}\n`;
}

function columns(rows: readonly Row[]): readonly string[] {
  const widths = rows[0]!.map((_, i) => Math.max(...rows.map((row) => row[i]!.length)));
  return rows.map((row) => {
    const cells = row.map((cell, i) =>
      i === 0 ? cell.padEnd(widths[i]!) : cell.padStart(widths[i]!),
    );
    return `  ${cells.join('  ')}`;
  });
}

/** Renders the advice as a self-contained HTML page. */
export function advicePage(store: StoreAdvice): string {
  const pillClasses = { limit: 'fail', warning: 'unknown', known: 'skipped' } as const;
  const advice = sharedAdvice(store).map((item) => [
    html`<p>${pill(pillClasses[levelOf(item)], levelOf(item))} ${adviceLine(item, store)}</p>`,
    tags('p.muted', item.details ?? []),
    tag(item.inOrder === true ? 'ol' : 'ul', tags('li', item.remedies.map(remedyText))),
  ]);
  const figures = ([first, ...rest]: Row, rows: readonly Row[]) =>
    table([first!, ...numeric(...rest)], rows);
  const keys = keyRows(store);
  const notes = tags('p.muted', [...coverageNotes(store), ...defectsNotes(store)]);
  const title = tag('h1', 'Recommendations for this etcd cluster');
  return plainPage(
    `Advice for ${store.name ?? 'etcd'}`,
    tag('header', [title, tag('p', adviceHeadline(store)), tag('p.muted', store.at)]),
    tag('section', [advice.length === 0 ? tag('p', 'No recommendations.') : advice, notes]),
    tag('section', figures(memberColumns, store.members.map(memberRow))),
    store.members.map((one) => section(memberTitle(one), figures(memoryColumns, memoryRows(one)))),
    keys.length > 0 && section(writesTitle(store.writes!), figures(keyColumns, keys)),
  );
}
