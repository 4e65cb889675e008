/** Keeps a generated section of a user's Markdown file up to date, and leaves the rest as it is. */
import { existsSync, readFileSync } from 'node:fs';

import { writeAtomically } from '../base/runtime/writeAtomically';

const LINE = /[^\r\n]*(?:\r\n?|\n|$)/g;
/** A line without its indentation, its end, and the BOM of UTF-8 as Latin-1 reads it. */
const PADDING = /^(?:\xef\xbb\xbf)? {0,3}|[ \t\r\n]*$/g;

/**
 * Returns the offsets of a marker in the lines that begin with a comment. A marker that is quoted
 * in a sentence or in a code block belongs to the user's text.
 */
function offsetsOf(marker: string, document: string): readonly number[] {
  const offsets: number[] = [];
  let fence: string | undefined;
  for (const { 0: line, index } of document.matchAll(LINE)) {
    const content = line.replaceAll(PADDING, '');
    if (fence === undefined) {
      if (content.startsWith('<!--') && line.includes(marker))
        offsets.push(index + line.indexOf(marker));
      fence = /^(?:`{3,}(?!.*`)|~{3,})/.exec(content)?.[0];
    } else if (content.startsWith(fence) && /^(?:`+|~+)$/.test(content)) fence = undefined;
  }
  if (fence !== undefined && offsets.length === 0)
    throw new Error(`a code block that begins with ${fence} is not closed`);
  return offsets;
}

/**
 * Replaces the text between the two comments that hold `name`, or appends the section.
 * @throws Error if the file cannot take the section. It is then unchanged.
 */
export function writeMarkdownSection(file: string, name: string, text: string): void {
  const [start, end] = [`<!-- ${name} -->`, `<!-- end of ${name} -->`];
  // Latin-1 keeps every byte of the user's text, whatever its encoding is.
  const old = existsSync(file) ? readFileSync(file, 'latin1') : '';
  if (old.includes('\0')) throw new Error('the file is not UTF-8 text');
  const [starts, ends] = [offsetsOf(start, old), offsetsOf(end, old)];
  const [from = old.length, to = old.length] = [starts[0], ends[0]];
  if (starts.length > 1 || ends.length > 1)
    throw new Error(`the file has ${start} or ${end} more than once; keep one pair`);
  if (starts.length !== ends.length || to < from)
    throw new Error(`${start} must be followed by ${end}, each on a line of its own`);
  const section = Buffer.from(`${start}\n\n${text}\n${end}`).toString('latin1');
  const separator = old === '' ? '' : '\n';
  const added = starts.length > 0 ? section : `${separator}${section}\n`;
  const lineEnd = /\r\n?|\n/.exec(old)?.[0] ?? '\n';
  const parts = [old.slice(0, from), added.replaceAll('\n', lineEnd), old.slice(to + end.length)];
  writeAtomically(file, Buffer.from(parts.join(''), 'latin1'), { flush: true });
}
