/** Splits a unified diff, or a series of them, into the patches of single files. */
import { stripVTControlCharacters } from 'node:util';

export interface Patch {
  /** It differs from `path` if the file was renamed or deleted. */
  readonly oldPath: string;
  readonly path: string;
  /** The start of Git's hashes of both versions. */
  readonly oldBlob: string | undefined;
  readonly newBlob: string | undefined;
  /** The numbers of lines in the old file, and in the new one. */
  readonly removed: number[];
  readonly added: number[];
  /** The lines of the new file with changed code. A deletion counts for the line after it. */
  readonly changed: number[];
}

const HUNK = /^@@ -(\d+)(?:,(\d+))? \+(\d+)(?:,(\d+))? @@/;
const INDEX = /^index (\w{7})\w*\.\.(\w{7})/;
const NO_FILE = '/dev/null';
const ADVICE = 'write one with git diff BASE';

/** Git quotes an unusual name, and escapes its bytes. GNU diff adds a tab and a time. */
function nameIn(text: string): string {
  const unescape = (octals: string): string =>
    Buffer.from(octals.match(/\d+/g)!.map((digits) => Number.parseInt(digits, 8))).toString();
  const name = text.replace(/\t.*/, '').trim();
  return name.replace(/^"(.*)"$/, '$1').replaceAll(/(?:\\\d{3})+/g, unescape);
}

/** Two names of one file differ only in their prefixes, such as `a/` and `b/`, or `i/` and `w/`. */
function pathOf(oldName: string, name: string): string {
  const [old, own] = [oldName.split('/'), name.split('/')];
  const start = own.findLastIndex((part, i) => part !== old.at(i - own.length)) + 1;
  return start < own.length
    ? own.slice(start).join('/').replace(/^\.\//, '')
    : name.replace(/^[b.]\//, '');
}

/** Reads the hunk that begins at a line, and returns the index of its last line. */
function readHunk(lines: readonly string[], start: number, patch: Patch): number {
  const [oldStart = 0, oldCount = 0, newStart = 0, newCount = 0] = HUNK.exec(lines[start]!)!
    .slice(1)
    .map((digits = '1') => Number(digits));
  let [at, oldLine, newLine] = [start, oldStart, newStart + Number(newCount === 0)];
  while (oldLine < oldStart + oldCount || newLine < newStart + newCount) {
    const line = lines[++at];
    if (line === undefined || /^[^ +\\-]/.test(line))
      throw new Error(`the hunk at line ${start + 1} is cut off, or compares words; ${ADVICE}`);
    if (/^[+-]\s*(?!\/\/)\S/.test(line)) patch.changed.push(newLine);
    if (line.startsWith('+')) patch.added.push(newLine++);
    else if (line.startsWith('-')) patch.removed.push(oldLine++);
    else if (!line.startsWith('\\')) [oldLine, newLine] = [oldLine + 1, newLine + 1];
  }
  return at;
}

/** Returns the patch that these lines begin. They end with its `+++` line, or with a rename. */
function patchOf(header: readonly string[]): Patch {
  const field = (start: string): string | undefined => {
    const line = header.findLast((one) => one.startsWith(`${start} `));
    return line && nameIn(line.slice(start.length));
  };
  const [oldName = '', name = ''] = [field('---'), field('+++')];
  // Only Git's first line has both names of a file that was added or deleted.
  const both = header
    .findLast((one) => one.startsWith('diff --git '))
    ?.match(/^diff --git (\S+) (\S+)$/);
  const own = both ? pathOf(nameIn(both[1]!), nameIn(both[2]!)) : pathOf(oldName, name);
  const path = field('rename to') ?? field('copy to') ?? own;
  const [, oldBlob, newBlob] = header.map((line) => INDEX.exec(line)).findLast(Boolean) ?? [];
  return {
    oldPath: field('rename from') ?? path,
    path: name === NO_FILE ? name : path,
    oldBlob,
    newBlob,
    removed: [],
    added: [],
    changed: [],
  };
}

/** @throws if the text is no unified diff, or a part of it cannot be read. */
export function patchesIn(text: string): readonly Patch[] {
  // A carriage return ends a line only in a file without line feeds.
  const lines = stripVTControlCharacters(text).split(text.includes('\n') ? /\r?\n/ : '\r');
  const patches: Patch[] = [];
  let header: string[] = [];
  for (let at = 0; at < lines.length; at++) {
    const line = lines[at]!;
    if (line.startsWith('@@@ ')) throw new Error(`this is the combined diff of a merge; ${ADVICE}`);
    if (line.startsWith('diff ')) header = [];
    header.push(line);
    const isPureRename =
      line.startsWith('rename to ') && !/^(?:index|---) /.test(lines[at + 1] ?? '');
    if (line.startsWith('+++ ') || isPureRename) patches.push(patchOf(header.splice(0)));
    else if (HUNK.test(line) && patches.length > 0) at = readHunk(lines, at, patches.at(-1)!);
  }
  if (
    patches.length === 0 &&
    text.trim() !== '' &&
    !lines.some((line) => line.startsWith('diff --git '))
  )
    throw new Error(`this is not a unified diff; ${ADVICE}`);
  return patches;
}
