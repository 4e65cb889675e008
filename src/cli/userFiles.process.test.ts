/** Tests that the commands which edit a user's file never damage it, even if the write fails. */
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const DIST = join(__dirname, '../../dist/src/cli');
const ROOT = mkdtempSync(join(tmpdir(), 'crucible-user-files-'));
afterAll(() => rmSync(ROOT, { recursive: true, force: true }));

const history = Array.from({ length: 200 }, (_, value) =>
  ['invoke', 'ok'].map((type) => `${JSON.stringify({ process: 0, type, f: 'write', value })}\n`),
);
const section = `writeMarkdownSection('link', 'table', '| row |\\n'.repeat(2000))`;
const edits = [
  {
    name: 'a README',
    content: '<!-- table -->\nold\n<!-- end of table -->\nmine\n',
    words: ['-e', `require(process.argv[1]).${section}`, join(DIST, 'markdownSection')],
  },
  {
    name: 'a history that is converted in place',
    content: history.flat().join(''),
    words: [join(DIST, 'main.js'), 'check', 'link', '--convert', 'jsonl', '--out', 'link'],
  },
];

describe.each(edits)('$name', ({ content, words }) => {
  const before = content.replaceAll('\n', '\r\n');

  /** `limit` is the largest file that the command may write, in the blocks of `ulimit`. */
  function edit(limit: string) {
    const cwd = mkdtempSync(join(ROOT, 'case-'));
    const file = join(cwd, 'file');
    writeFileSync(file, before);
    chmodSync(file, 0o660);
    symlinkSync('file', join(cwd, 'link'));
    const script = `trap '' XFSZ; ulimit -f ${limit}; exec "$@"`;
    const { status } = spawnSync('sh', ['-c', script, 'sh', process.execPath, ...words], { cwd });
    expect(readdirSync(cwd).sort()).toEqual(['file', 'link']);
    expect(lstatSync(join(cwd, 'link')).isSymbolicLink()).toBe(true);
    expect(statSync(file).mode & 0o777).toBe(0o660);
    return { status, after: readFileSync(file, 'utf8') };
  }

  it('keeps its line ends, its mode and its link', () => {
    const { status, after } = edit('unlimited');
    expect(status).toBe(0);
    expect(after).not.toBe(before);
    expect(after).not.toMatch(/(?<!\r)\n/);
  });

  it('is unchanged if the write fails', () => {
    const { status, after } = edit('8');
    expect(status).not.toBe(0);
    expect(after).toBe(before);
  });
});
