/** Reads which lines of Go code a unified diff has changed, and finds them in a profile. */
import { addTo, groupBy } from '../../src/basics/lists';

/** The numbers of the changed lines in the new version, by the path of their file. */
export type Diff = ReadonlyMap<string, readonly number[]>;

const HUNK = /^@@ -\d+(?:,(\d+))? \+(\d+)(?:,(\d+))? @@/;
const BLOCK = /^(.*):(\d+)\.\d+,(\d+)\.\d+ \d+$/;

/** Git quotes an unusual name, and escapes its bytes. GNU diff adds a tab and a time. */
function pathIn(header: string): string {
  const name = header.slice('+++ '.length).replace(/\t.*/, '').trim();
  const unescape = (octals: string): string =>
    Buffer.from(octals.match(/\d+/g)!.map((digits) => Number.parseInt(digits, 8))).toString();
  return name
    .replace(/^"(.*)"$/, '$1')
    .replaceAll(/(?:\\\d{3})+/g, unescape)
    .replace(/^[b.]\//, '');
}

/** A deletion counts as a change of the line that follows it. @throws if the text is no diff. */
export function parseDiff(text: string): Diff {
  if (text.trim() !== '' && !/^(?:\+\+\+|diff) /m.test(text))
    throw new Error('this is not a unified diff; write one with git diff --no-color');
  const diff = new Map<string, number[]>();
  let [path, number, oldLeft, newLeft] = ['', 0, 0, 0];
  for (const line of text.split(/\r?\n|\r/)) {
    const hunk = HUNK.exec(line);
    if (hunk !== null) {
      [oldLeft, newLeft] = [Number(hunk[1] ?? 1), Number(hunk[3] ?? 1)];
      number = Number(hunk[2]) + Number(newLeft === 0);
    } else if (oldLeft <= 0 && newLeft <= 0) {
      if (line.startsWith('+++ ')) path = pathIn(line);
    } else if (!line.startsWith('\\')) {
      const isCode = /(?<!_test)\.go$/.test(path) && /^[+-]\s*(?!\/\/)\S/.test(line);
      if (isCode && diff.get(path)?.at(-1) !== number) addTo(diff, path, number);
      if (!line.startsWith('+')) oldLeft -= 1;
      if (!line.startsWith('-')) [number, newLeft] = [number + 1, newLeft - 1];
    }
  }
  return diff;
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
  const files = [...groupBy(parsed, ([, file]) => withoutVersions(file!))];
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
