/** Tests that a generated section never costs a user's Markdown file its own text. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { writeMarkdownSection } from './markdownSection';

const directory = mkdtempSync(join(tmpdir(), 'crucible-section-'));
const file = join(directory, 'README.md');
const sectionOf = (text: string) => `<!-- table -->\n\n${text}\n<!-- end of table -->`;

afterAll(() => rmSync(directory, { recursive: true, force: true }));

it.each([
  ['fills an empty file', '', `${sectionOf('new')}\n`],
  [
    'appends to a file without the section',
    '# Caf\xe9\r\n',
    `# Caf\xe9\n\n${sectionOf('new')}\n`.replaceAll('\n', '\r\n'),
  ],
  ['replaces only the section', `a\n${sectionOf('old')}\nb`, `a\n${sectionOf('new')}\nb`],
  ['fills a pair of markers in one line', '<!-- table --><!-- end of table -->', sectionOf('new')],
  ...Object.entries({
    'a sentence': 'Do not edit between `<!-- table -->` and `<!-- end of table -->`.',
    'a fenced code block': `\`\`\`\`md\n\`\`\`\n${sectionOf('example')}\n\`\`\`\``,
    'an indented code block': '    <!-- table -->',
  }).flatMap(([place, quote]) => [
    [
      `keeps the text after a marker in ${place}`,
      `${quote}\nmine\n${sectionOf('old')}\n`,
      `${quote}\nmine\n${sectionOf('new')}\n`,
    ],
    [
      `appends if the only marker is in ${place}`,
      `${quote}\n`,
      `${quote}\n\n${sectionOf('new')}\n`,
    ],
  ]),
])('%s', (_, before, after) => {
  writeFileSync(file, before, 'latin1');
  writeMarkdownSection(file, 'table', 'new');
  expect(readFileSync(file, 'latin1')).toBe(after);
});

it.each([
  ['a section without an end', Buffer.from('<!-- table -->\nmine'), 'must be followed by'],
  ['an end without a start', Buffer.from('mine\n<!-- end of table -->'), 'must be followed by'],
  ['two starts', Buffer.from(`<!-- table -->\nmine\n${sectionOf('old')}`), 'more than once'],
  ['an open code block', Buffer.from('```\nmine'), 'is not closed'],
  ['UTF-16', Buffer.from('mine', 'utf16le'), 'not UTF-8'],
])('leaves a file with %s unchanged', (_, before, message) => {
  writeFileSync(file, before);
  expect(() => writeMarkdownSection(file, 'table', 'new')).toThrow(message);
  expect(readFileSync(file)).toEqual(before);
});
