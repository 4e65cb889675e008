/** Tests that text files are read in any common encoding, and that binary files are rejected. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { readText } from './textFile';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'text-file-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true }));

function read(content: Buffer | string): string {
  const file = join(DIRECTORY, 'file');
  writeFileSync(file, content);
  return readText(file);
}

const TEXT = '{"stadt":"Zürich"}\n';

test.each([
  ['UTF-8', TEXT],
  ['UTF-8 with a BOM', `\ufeff${TEXT}`],
  ['UTF-16', Buffer.from(`\ufeff${TEXT}`, 'utf16le')],
  ['UTF-16 without a BOM', Buffer.from(TEXT, 'utf16le')],
  ['big-endian UTF-16', Buffer.from(`\ufeff${TEXT}`, 'utf16le').swap16()],
  ['gzip', gzipSync(TEXT)],
  ['nothing', ''],
])('readText decodes a file in a supported encoding: %s', (name, content) => {
  expect(read(content)).toBe(name === 'nothing' ? '' : TEXT);
});

test.each([
  ['a legacy code page', Buffer.from(`\n${TEXT}`, 'latin1'), 'line 2 is not valid UTF-8'],
  ['a zip archive', Buffer.from('504b030414', 'hex'), 'is a zip archive: unpack it first'],
])('readText rejects an unsupported file with a specific error: %s', (_, content, message) => {
  expect(() => read(content)).toThrow(message);
});
