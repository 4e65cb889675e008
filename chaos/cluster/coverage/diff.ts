/** Reads which lines of Go code a unified diff has changed, and finds them in a profile. */
import { addTo } from '../../../src/base/helpers/lists';
import { patchesIn, type Patch } from './patches';

/** The numbers of the changed lines in the new version, by the path of their file. */
export type Diff = ReadonlyMap<string, readonly number[]>;

const BLOCK = /^(.*):(\d+)\.\d+,(\d+)\.\d+ \d+$/;

/** Returns where a line of the old file is after a patch; undefined if that has removed it. */
function moved(line: number, { removed, added }: Patch): number | undefined {
  if (removed.includes(line)) return undefined;
  const kept = line - removed.filter((number) => number < line).length;
  return added.reduce((now, number) => (number <= now ? now + 1 : now), kept);
}

/** The patches of a series are applied in turn. @throws if the text is no diff that can be read. */
export function parseDiff(text: string): Diff {
  const files = new Map<
    string,
    { readonly lines: readonly number[]; readonly blob: Patch['newBlob'] }
  >();
  for (const patch of patchesIn(text)) {
    const { oldPath, path, changed } = patch;
    const earlier = files.get(oldPath);
    if (earlier?.blob && patch.oldBlob && earlier.blob !== patch.oldBlob)
      throw new Error(
        `the patches of ${oldPath} do not follow each other; write one with git diff BASE`,
      );
    files.delete(oldPath);
    if (!/(?<!_test)\.go$/.test(path)) continue;
    const kept = earlier?.lines.flatMap((line) => moved(line, patch) ?? []) ?? [];
    const lines = [...new Set([...kept, ...changed])].sort((a, b) => a - b);
    files.set(path, { lines, blob: patch.newBlob ?? earlier?.blob });
  }
  return new Map(
    [...files].flatMap(([path, { lines }]) => (lines.length > 0 ? [[path, lines]] : [])),
  );
}

/** An import path has the major version of its module, which the repository's path may lack. */
function withoutVersions(path: string): string {
  return `/${path}`.replaceAll(/\/v\d+(?=\/)/g, '');
}

/** Returns the blocks on each changed line that has code, for the files that have any block. */
export function changedBlocks(
  diff: Diff,
  blocks: Iterable<string>,
): ReadonlyMap<string, ReadonlyMap<number, readonly string[]>> {
  const parsed = [...blocks].map((block) => BLOCK.exec(block)!);
  const files = [...Map.groupBy(parsed, ([, file]) => withoutVersions(file!))];
  files.sort(([a], [b]) => a.length - b.length);
  const entries = [...diff].flatMap(([path, numbers]) => {
    const [, own] = files.find(([file]) => file.endsWith(withoutVersions(path))) ?? [];
    if (own === undefined) return [];
    const lines = new Map<number, string[]>();
    for (const number of numbers)
      for (const [block, , first, last] of own)
        if (number >= Number(first) && number <= Number(last)) addTo(lines, number, block);
    return [[path, lines] as const];
  });
  return new Map(entries);
}
