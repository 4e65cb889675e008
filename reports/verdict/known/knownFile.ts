/** Reads known.yaml. People edit it by hand, so every error names the line and the fix. */
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  visit,
  type Alias,
  type Document,
  type Node,
  type Scalar,
  type YAMLError,
  type YAMLMap,
} from 'yaml';
import type { Size } from '../../../models/check';
import { sum } from '../../../src/base/helpers/lists';
import { entryFields, KNOWN_BYTES_MAX, KnownFailuresError, type KnownFailure } from './knownLines';
import { canonicalName } from './knownNames';

const fields: readonly string[] = entryFields;
const EXAMPLE = '- { finding: etcd-io/etcd#18667, reason: upgrade in March, until: 2027-03-31 }';

/** An issue number without quotes, where YAML would see a comment: `finding: #1` or `- #1`. */
const BARE_NUMBER = /(\bfinding: +(?=#\d+\b)|^ *- +(?=#\d+ *\r?$(?!\s*\w+:)))#/gm;
/** Stands for `#` while the text is parsed. It has the same length, so positions stay valid. */
const NUMBER_SIGN = '\uff03';

type Reject = (node: unknown, message: string) => never;

/** Parses known.yaml. With the name of the `file`, each entry says where it stands. */
export function readKnownFile(
  text: string,
  file?: string,
): { readonly document: Document; readonly entries: readonly KnownFailure[] } {
  assertSize(text.length, 'the file has');
  const lineCounter = new LineCounter();
  // Parse strings only, so that dates do not become timestamps. A lone CR is a line break too.
  const source = text.replaceAll(/\r(?!\n)/g, '\n').replaceAll(BARE_NUMBER, `$1${NUMBER_SIGN}`);
  // The library's search for duplicate keys takes quadratic time, so `entryOf` looks for them.
  const options = { schema: 'failsafe', lineCounter, prettyErrors: false, uniqueKeys: false };
  const document = parseDocument(source, options);
  const lineOf = (node: unknown): number =>
    lineCounter.linePos((node as { range?: readonly number[] }).range?.[0] ?? 0).line;
  const reject: Reject = (node, message) => {
    throw new KnownFailuresError(`line ${lineOf(node)}: ${message}`);
  };
  // The library would search the whole document for each alias.
  const anchors = new Map<string, Node>();
  const targets = new Map<Alias, Node>();
  visit(document, {
    Node: (_, node) => {
      if (node.anchor !== undefined) anchors.set(node.anchor, node);
      node.commentBefore &&= node.commentBefore.replaceAll(NUMBER_SIGN, '#');
      node.comment &&= node.comment.replaceAll(NUMBER_SIGN, '#');
      if (isScalar(node)) node.value = String(node.value).replaceAll(NUMBER_SIGN, '#');
    },
    Alias: (_, alias) => {
      const target = anchors.get(alias.source);
      const pattern = `*${alias.source}`;
      const advice = `YAML reads ${pattern} as an alias; put the pattern in quotes: "${pattern}"`;
      if (target === undefined) reject(alias, advice);
      else targets.set(alias, target);
    },
  });
  const [error] = document.errors;
  if (error !== undefined) {
    const message = explanationOf(
      error,
      source.split('\n')[lineCounter.linePos(error.pos[0]).line - 1],
    );
    reject({ range: error.pos }, `${message}. An entry looks like this: ${EXAMPLE}`);
  }
  const list = document.contents;
  if (list === null || (isScalar(list) && list.value === '')) return { document, entries: [] };
  if (!isSeq(list)) {
    return reject(list, `the file must be a list, with "- " before each entry: ${EXAMPLE}`);
  }
  const copied = [...targets.values()].map(({ range }) => range![1] - range![0]);
  assertSize(text.length + sum(copied), 'its aliases expand the file to at least');
  const resolved = (node: unknown): unknown => (isAlias(node) ? targets.get(node) : node);
  const entries = list.items.map((item): KnownFailure => {
    const node = resolved(item);
    const place = file !== undefined && { file, line: lineOf(item) };
    if (isMap(node)) return { ...entryOf(node, resolved, reject), ...place };
    const id = isScalar(node) ? String(node.value).trim() : '';
    if (id === '') return reject(item, `an entry must be an id, or look like this: ${EXAMPLE}`);
    const reason = 'listed as a known failure';
    return { finding: canonicalName(id), promise: id, reason, ...place };
  });
  return { document, entries };
}

function assertSize(length: number, subject: string): void {
  if (length <= KNOWN_BYTES_MAX) return;
  throw new KnownFailuresError(`${subject} ${length} characters; the limit is ${KNOWN_BYTES_MAX}`);
}

/** Explains a YAML error. The parser's own messages do not mention invisible characters. */
function explanationOf({ code, message }: YAMLError, line = ''): string {
  if (code === 'MULTIPLE_DOCS') return 'a second YAML document begins; remove the "---"';
  if (/^ *\t/.test(line)) return 'the line is indented with a tab; use spaces';
  return line.includes('\u00a0') ? 'replace the no-break space with a normal one' : message;
}

function entryOf(map: YAMLMap, resolved: (node: unknown) => unknown, reject: Reject): KnownFailure {
  const entry: Record<string, string | readonly string[] | Size> = {};
  for (const { key, value: rawValue } of map.items) {
    // Earlier versions called a check a promise.
    const name = String(key) === 'promise' ? 'check' : String(key);
    if (!fields.includes(name)) {
      const hint = rawValue === null ? '; put a value that has a comma in quotes' : '';
      reject(key, `"${name}" is not one of the fields ${fields.join(', ')}${hint}`);
    }
    if (name in entry) reject(key, `keys must be unique, but the entry has "${name}" twice`);
    const value = resolved(rawValue);
    if (name === 'size') {
      entry[name] = sizeIn(value) ?? reject(key, 'size must have amounts, such as { bytes: 430 }');
      continue;
    }
    if (name === 'also' || name === 'facts' || name === 'allocations') {
      const items = isSeq(value) ? value.items.map(resolved) : [undefined];
      if (!items.every(isScalar)) reject(key, `${name} must be a list, such as [a, b]`);
      const texts = items.map((item) => String(item).trim());
      entry[name] = name === 'also' ? texts.map(canonicalName) : texts;
      continue;
    }
    if (value !== null && !isScalar(value)) reject(key, `${name} must be a single value`);
    const text = isScalar(value) ? String(value.value).trim() : '';
    if (text === '') reject(key, `${name} is empty${hintForEmpty(name, value)}`);
    if (name === 'until' && !isValidDate(text)) {
      reject(key, `until "${text}" is not a valid date; write it as 2027-03-31`);
    }
    if (name === 'release' && !/^etcd 3\.\d+\.\d+/.test(text))
      reject(key, `release "${text}" is not a release of etcd; write it as etcd 3.7.5`);
    entry[name] = name === 'finding' ? canonicalName(text) : text;
  }
  const [subject = 'finding', other] = fields.slice(0, 3).filter((name) => name in entry);
  if (other)
    reject(map, `the entry has both a "${subject}" and a "${other}" field; keep one of them`);
  const missing = [subject, 'reason', 'until'].filter((name) => !(name in entry));
  if (missing.length > 0) {
    reject(map, `the entry has no ${missing.join(' and no ')}; it should look like ${EXAMPLE}`);
  }
  if (subject !== 'finding' && ('size' in entry || 'allocations' in entry))
    reject(map, 'only an entry with a "finding" field can have a size or allocations');
  const { check, ...rest } = entry;
  return { ...rest, ...(check && { promise: check }) } as KnownFailure;
}

function sizeIn(node: unknown): Size | undefined {
  if (!isMap(node) || node.items.length === 0) return undefined;
  const amounts = node.items.map(({ key, value }) => [String(key), Number(String(value))] as const);
  const isValid = amounts.every(([, amount]) => amount > 0 && amount < Infinity);
  return isValid ? Object.fromEntries(amounts) : undefined;
}

function hintForEmpty(name: string, value: Scalar | null): string {
  if (value?.comment) return '; "#" begins a comment, so put the value in quotes';
  return name === 'reason' ? '; say why the failure is accepted' : '';
}

/** Validates the date strictly; `Date` alone would read February 30 as March 2. */
function isValidDate(text: string): boolean {
  const time = Date.parse(text);
  return !Number.isNaN(time) && new Date(time).toISOString().slice(0, 10) === text;
}
