/** Keeps a generated section of a user's Markdown file up to date, and leaves the rest as it is. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

/**
 * Replaces the text between the two comments that hold `name`, or appends the section.
 * @throws Error if the file cannot take the section. It is then unchanged.
 */
export function writeMarkdownSection(file: string, name: string, text: string): void {
  const [start, end] = [`<!-- ${name} -->`, `<!-- end of ${name} -->`];
  const old = existsSync(file) ? readFileSync(file) : Buffer.alloc(0);
  if (old.includes(0)) throw new Error('the file is not UTF-8 text');
  const section = Buffer.from(`${start}\n\n${text}\n${end}`);
  const [from, to] = [old.indexOf(start), old.indexOf(end)];
  const isNew = from < 0 && to < 0;
  if (!isNew && (from < 0 || to < from)) throw new Error(`${start} must be followed by ${end}`);
  const parts = isNew
    ? [old, Buffer.from(old.length > 0 ? '\n' : ''), section, Buffer.from('\n')]
    : [old.subarray(0, from), section, old.subarray(to + end.length)];
  writeFileSync(file, Buffer.concat(parts));
}
