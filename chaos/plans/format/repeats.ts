/** Expands the `repeat` items of a plan file and drops its notes, so that a run sees neither. */
import { sum } from '../../../src/base/helpers/lists';
import { assertWithinLimits, type Amounts } from './limits';

type Fields = Readonly<Record<string, unknown>>;

interface Repeat {
  readonly body: readonly unknown[];
  readonly count: number;
  readonly each: readonly unknown[] | undefined;
}

/** An upper bound on what a value expands to. */
interface Size {
  /** How many items it adds to its list. */
  readonly items: number;
  readonly values: number;
  readonly characters: number;
  /** How often it has `{}`, which an outer repeat replaces with a value of any size. */
  readonly placeholders: number;
}

/** `blocks` has the lists that a `repeat` can name in place of its own steps. */
export function expanded(value: unknown, blocks: Fields): unknown {
  if (!Array.isArray(value)) return mapValues(value, (field) => expanded(field, blocks));
  return value.flatMap((item: Fields | null) => {
    if (item?.['f'] === 'note') return [];
    return item?.['f'] === 'repeat' ? repeated(item, blocks) : [expanded(item, blocks)];
  });
}

/** Computes the size of the expanded steps, in a time that depends only on the written ones. */
export function expandedAmounts(steps: unknown, blocks: Fields): Amounts {
  const sizesOfLists = new Map<unknown, Size>();
  const sizeOfList = (list: readonly unknown[], depth: number): Size => {
    // This also ends a block that names itself.
    assertWithinLimits({ 'levels of nesting': depth }, 'the plan, with its blocks, has at least');
    const size = sizesOfLists.get(list) ?? total(list.map((item) => sizeOf(item, depth + 1)));
    sizesOfLists.set(list, size);
    return size;
  };
  const sizeOf = (value: unknown, depth: number): Size => {
    if (typeof value !== 'object' || value === null || Buffer.isBuffer(value))
      return sizeOfText(String(value));
    const { f } = value as Fields;
    if (f === 'repeat') {
      const { body, count, each = [] } = repeatOf(value as Fields, blocks);
      return multiplied(sizeOfList(body, depth), count, sizeOfList(each, depth));
    }
    const parts = sizeOfList(Object.values(value), depth);
    return { ...parts, items: f === 'note' ? 0 : 1, values: parts.values + 1 };
  };
  const { items, values, characters } = sizeOfList([steps].flat(), 0);
  return { steps: items, 'JSON values': values, characters };
}

function sizeOfText(text: string): Size {
  const placeholders = (text.length - text.replaceAll('{}', '').length) / 2;
  return { items: 1, values: 1, characters: text.length, placeholders };
}

function total(sizes: readonly Size[]): Size {
  const of = (name: keyof Size): number => sum(sizes.map((size) => size[name]));
  return {
    items: of('items'),
    values: of('values'),
    characters: of('characters'),
    placeholders: of('placeholders'),
  };
}

/** An empty body, or one that is repeated 0 times, still takes work to expand. */
function multiplied(body: Size, count: number, replacements: Size): Size {
  const of = (name: keyof Size, least = 0): number =>
    Math.max(1, count) * Math.max(least, body[name]) + (body.placeholders + 1) * replacements[name];
  return {
    items: count * Math.max(1, body.items),
    values: of('values', 1),
    characters: of('characters'),
    placeholders: of('placeholders'),
  };
}

function repeatOf({ f: _, steps, each, times = 1, ...rest }: Fields, blocks: Fields): Repeat {
  const body = typeof steps === 'string' ? blocks[steps] : steps;
  const count = Array.isArray(each) ? each.length : each === undefined && times;
  const isCount = typeof count === 'number' && Number.isInteger(count) && count >= 0;
  if (!Array.isArray(body) || !isCount || Object.keys(rest).length > 0)
    throw new Error(
      'a repeat has "steps" (a list or a block), and a count "times" or a list "each"',
    );
  return { body, count, each: each as Repeat['each'] };
}

function repeated(repeat: Fields, blocks: Fields): unknown[] {
  const { body, count, each } = repeatOf(repeat, blocks);
  const items = expanded(body, blocks);
  if (each !== undefined) return each.flatMap((one) => filled(items, '{}', one));
  return Array.from({ length: count }, (_, i) => filled(items, '{i}', String(i))).flat();
}

/** A string that is only the placeholder takes the type of its replacement. */
function filled(value: unknown, placeholder: string, replacement: unknown): unknown {
  if (value === placeholder) return replacement;
  if (typeof value === 'string') return value.split(placeholder).join(String(replacement));
  return mapValues(value, (field) => filled(field, placeholder, replacement));
}

function mapValues(value: unknown, map: (field: unknown) => unknown): unknown {
  if (Array.isArray(value)) return value.map(map);
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, map(field)]));
}
