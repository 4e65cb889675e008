/** Expands the `repeat` items of a plan file and drops its notes, so that a run sees neither. */

type Fields = Readonly<Record<string, unknown>>;

const ITEMS_MAX = 20_000;

/** `blocks` has the lists that a `repeat` can name in place of its own steps. */
export function expanded(value: unknown, blocks: Fields): unknown {
  if (!Array.isArray(value)) return mapValues(value, (field) => expanded(field, blocks));
  return value.flatMap((item: Fields | null) => {
    if (item?.['f'] === 'note') return [];
    return item?.['f'] === 'repeat' ? repeated(item, blocks) : [expanded(item, blocks)];
  });
}

function repeated({ f: _, steps, each, times = 1, ...rest }: Fields, blocks: Fields): unknown[] {
  // A block cannot name itself, which would never end.
  const { [typeof steps === 'string' ? steps : '']: body = steps, ...others } = blocks;
  const count = Array.isArray(each) ? each.length : each === undefined && times;
  if (!Array.isArray(body) || !/^\d+$/.test(JSON.stringify(count)) || Object.keys(rest).length > 0)
    throw new Error(
      'a repeat has "steps" (a list or a block), and a count "times" or a list "each"',
    );
  const items = expanded(body, others) as unknown[];
  const total = Number(count) * Math.max(1, items.length);
  if (total > ITEMS_MAX) throw new Error(`a repeat has ${total} steps; the limit is ${ITEMS_MAX}`);
  if (Array.isArray(each)) return each.flatMap((one) => filled(items, '{}', one));
  return Array.from({ length: Number(count) }, (_, i) => filled(items, '{i}', String(i))).flat();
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
