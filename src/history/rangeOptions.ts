/**
 * The options of a range request. Code that validates, maps or names options reads this table.
 * Code that implements them does not compile until it handles a new row.
 */

/** The value of each type of option. A bound is a revision that filters the returned keys. */
interface Values {
  key: string;
  flag: boolean;
  count: number;
  revision: number;
  lowerBound: number;
  upperBound: number;
}
export type OptionType = keyof Values;

interface Row {
  /** For an enum, its values. */
  readonly type: OptionType | readonly string[];
  readonly isSentByKubernetes: boolean;
  /** Names the option in the title of a finding. Without it, titles name only a flag. */
  readonly noun?: string;
}

const table = {
  end: { type: 'key', isSentByKubernetes: true },
  sortOrder: {
    type: ['none', 'ascend', 'descend'],
    isSentByKubernetes: false,
    noun: 'a sort order',
  },
  sortTarget: {
    type: ['key', 'version', 'create', 'mod', 'value'],
    isSentByKubernetes: false,
    noun: 'a sort target',
  },
  /** Allows a stale read. It is checked against its own revision, not against real time. */
  serializable: { type: 'flag', isSentByKubernetes: false },
  keysOnly: { type: 'flag', isSentByKubernetes: true },
  countOnly: { type: 'flag', isSentByKubernetes: true },
  /** Maximum number of keys to return; 0 or absent means no limit. */
  limit: { type: 'count', isSentByKubernetes: true, noun: 'a limit' },
  /** The revision to read at; 0 or absent means the latest. */
  revision: { type: 'revision', isSentByKubernetes: true, noun: 'a revision' },
  /** Revision filters for the returned keys; 0 or absent means no filter. */
  minModRevision: { type: 'lowerBound', isSentByKubernetes: false },
  maxModRevision: { type: 'upperBound', isSentByKubernetes: false },
  minCreateRevision: { type: 'lowerBound', isSentByKubernetes: false },
  maxCreateRevision: { type: 'upperBound', isSentByKubernetes: false },
} as const satisfies Record<string, Row>;

type Table = typeof table;
type ValueOf<Type extends Row['type']> = Type extends OptionType ? Values[Type] : Type[number];

export type RangeOption = keyof Table;

/** Reads one key if `end` is absent, all keys from `key` on if it is "\0", else [key, end). */
export type RangeInput = { readonly [Name in keyof Table]?: ValueOf<Table[Name]['type']> };

export const rangeOptions: readonly (Row & { readonly name: RangeOption })[] = Object.entries(
  table,
).map(([name, row]) => ({ name: name as RangeOption, ...row }));

export function rangeOptionsOfType(...types: readonly Row['type'][]): readonly RangeOption[] {
  return rangeOptions.filter(({ type }) => types.includes(type)).map(({ name }) => name);
}
