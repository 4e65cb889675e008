/**
 * What a power failure takes from a member's unsynced changes.
 *
 * Changes are grouped by a label, `CHANGE:FILE`, and numbered from 1 in the order of their calls. A
 * write counts once for each page, or with `posix` for each sector. So the state
 * `rename:db,append:logN=3-` loses the rename to `db`, and the log from its third unsynced page on.
 * An append can also be lost in part: `zeros:FILE` loses only its data, and `length:FILE` only the
 * file's new length.
 *
 * A state holds no seed and no inode, so it can be rebuilt in another run. The disk also loses
 * whatever cannot survive without these changes, which makes every state a legal one.
 */

/** A source of seeded choices. */
export interface Random {
  /** Returns an integer from 0 up to, but without, `n`. */
  integer(n: number): number;
  chance(probability: number): boolean;
  pick<T>(items: readonly T[]): T;
  shuffled<T>(items: readonly T[]): T[];
}

/** `journal` has the states that ext4 or XFS can leave, and `posix` all that POSIX allows. */
export const diskModels = ['journal', 'posix'] as const;
export type DiskModel = (typeof diskModels)[number];

/** The number of unsynced changes by label. */
export type Unsynced = ReadonlyMap<string, number>;

export interface Loss {
  readonly label: string;
  readonly first: number;
  /** Infinity for all changes from `first` on. */
  readonly last: number;
}

export interface CrashState {
  readonly model: DiskModel;
  readonly losses: readonly Loss[];
}

/** A state that was written to a member's files. */
export interface BuiltState extends CrashState {
  readonly unsynced: Unsynced;
  /** Says which changes were lost and which survived. */
  readonly description: string;
}

/** The log of what a member has not synced. */
export interface UnsyncedLog {
  /** Why the member's syncs cannot all be seen, if so. The log is then empty. */
  readonly blindReason: string | undefined;
  /** The files that the member can write through mmap. Such writes always survive. */
  readonly mappedFiles: readonly string[];
  unsynced(model: DiskModel): Unsynced;
  /** Changes the files of a member that is down. What remains counts as synced. */
  build(state: CrashState): BuiltState;
  /** Forgets the files of a directory that was wiped. New files may get their inode numbers. */
  forgetFiles(): void;
}

export function lossOf(label: string, first = 1, last = Infinity): Loss {
  return { label, first, last };
}

/** Returns the first part of a label, such as `rename`. */
export function changeOf(label: string): string {
  return label.slice(0, label.indexOf(':'));
}

/** Returns the second part of a label. */
export function fileOf(label: string): string {
  return label.slice(label.indexOf(':') + 1);
}

/** Returns the label of the changes that a loss refers to. */
export function changedBy(label: string): string {
  return label.replace(/^(?:zeros|length):/, 'append:');
}

export function nameOfState({ model, losses }: CrashState): string {
  const parts = losses.map(({ label, first, last }) => {
    if (last === Infinity) return first === 1 ? label : `${label}=${first}-`;
    return `${label}=${first}-${last}`;
  });
  return [...(model === 'posix' ? [model] : []), ...parts].join() || 'none';
}

/** Returns the state with this name; undefined if the name is malformed. */
export function stateNamed(name: string): CrashState | undefined {
  const parts = name === 'none' ? [] : name.split(',');
  const model = parts[0] === 'posix' ? 'posix' : 'journal';
  const losses: Loss[] = [];
  for (const part of parts.slice(model === 'posix' ? 1 : 0)) {
    const [, label, first = 1, last] = /^([\w-]+:[\w./-]+)(?:=([1-9]\d*)-(\d*))?$/.exec(part) ?? [];
    if (label === undefined || Number(last || Infinity) < Number(first)) return undefined;
    losses.push(lossOf(label, Number(first), Number(last || Infinity)));
  }
  return { model, losses };
}

export function everything(unsynced: Unsynced): readonly Loss[] {
  return [...unsynced.keys()].flatMap((label) => (changedBy(label) === label ? lossOf(label) : []));
}

/** Returns the loss of the pages whose sync failed. Linux never writes those again. */
export function failedPages(unsynced: Unsynced): readonly Loss[] {
  return everything(unsynced).filter(({ label }) => changeOf(label) === 'failed');
}

/** Returns the typical losses of one label, smallest first: a torn end, a hole, and all of it. */
export function typicalLosses(label: string, count: number): readonly Loss[] {
  return [...(count > 1 ? [lossOf(label, count), lossOf(label, 1, 1)] : []), lossOf(label)];
}

export function drawLoss(label: string, count: number, random: Random): Loss {
  const first = 1 + random.integer(count);
  const last = first + random.integer(count - first + 1);
  const parts = count > 2 ? [lossOf(label, first), lossOf(label, first, last)] : [];
  return random.pick([...typicalLosses(label, count), ...parts]);
}

/** Draws the loss of everything, or of a part of one label or of several. */
export function drawLosses(unsynced: Unsynced, random: Random): readonly Loss[] {
  if (random.chance(1 / 3)) return everything(unsynced);
  const chosen = random.shuffled([...unsynced]).slice(0, 1 + random.integer(unsynced.size));
  return chosen.map(([label, count]) => drawLoss(label, count, random));
}

/** Returns states that lose less than this one, the smallest first. */
export function smallerStates({
  model,
  losses,
  unsynced,
}: Omit<BuiltState, 'description'>): readonly CrashState[] {
  if (losses.length === 0) return [];
  const alone = losses.length > 1 ? losses.map((loss) => [loss]) : [];
  const without = losses.length > 2 ? losses.map((_, i) => losses.toSpliced(i, 1)) : [];
  const narrowed = losses.flatMap(({ label, first, last }, i) => {
    const end = Math.min(last, unsynced.get(label) ?? first);
    const middle = Math.floor((first + end) / 2);
    const ends = end > first ? [lossOf(label, end, last), lossOf(label, first, first)] : [];
    const halves = [lossOf(label, middle + 1, last), lossOf(label, first, middle)];
    return [...ends, ...(end > first + 1 ? halves : [])].map((part) => losses.with(i, part));
  });
  return [[], ...alone, ...without, ...narrowed].map((fewer) => ({ model, losses: fewer }));
}
