/** Recognizes files that each hold one client's part of a run, which prove little on their own. */

import { listed } from '../../base/helpers/words';
import type { History } from '../../history';

/** What is needed of a history to compare it with others after it has been freed. */
export interface Extent {
  readonly file: string;
  readonly start: number;
  readonly end: number;
  readonly keys: readonly string[];
  readonly processes: readonly number[];
  readonly isOneClient: boolean;
}

/** The first operations of two clients are enough to show that they share keys. */
const OPERATIONS_MAX = 1000;
const FILES_SHOWN_MAX = 4;

export function extentOf(
  file: string,
  { operations, sections, meta }: History,
): Extent | undefined {
  if (operations.length === 0 || sections !== undefined || meta['judge'] !== undefined)
    return undefined;
  const first = operations.slice(0, OPERATIONS_MAX);
  const answered = first.filter(({ outcome }) => outcome !== 'info');
  const processes = [...new Set(first.map(({ process }) => process))];
  const isSequential = answered.every(({ call }, i) => i === 0 || answered[i - 1]!.return <= call);
  const hasNoClients = first.every(({ id, process }) => id === process);
  return {
    file,
    start: first[0]!.call,
    end: Math.max(operations.at(-1)!.call, answered.at(-1)?.return ?? -Infinity),
    keys: [...new Set(first.map(({ key }) => key ?? ''))],
    processes,
    // A client takes a new process number after each operation without a response.
    isOneClient:
      isSequential && (hasNoClients || processes.length <= 1 + first.length - answered.length),
  };
}

function overlap(a: Extent, b: Extent): boolean {
  const isConcurrent = a !== b && a.start <= b.end && b.start <= a.end;
  return isConcurrent && a.keys.some((key) => b.keys.includes(key));
}

/** Returns the note for files that were checked alone but seem to belong together. */
export function joinNote(extents: readonly Extent[]): string | undefined {
  // Separate runs number their clients alike, whereas the parts of one run share no client.
  const processes = extents.flatMap((extent) => extent.processes);
  const areDistinct = new Set(processes).size === processes.length;
  const mayBeOneRun = areDistinct || extents.every(({ isOneClient }) => isOneClient);
  const parts = mayBeOneRun ? extents.filter((a) => extents.some((b) => overlap(a, b))) : [];
  if (parts.length === 0) return undefined;
  const files = listed(
    parts.map(({ file }) => file),
    FILES_SHOWN_MAX,
  );
  return (
    `each file was checked alone, but ${files} overlap in time and share keys; ` +
    'if they are the clients of one run, check them as one history with --join'
  );
}
