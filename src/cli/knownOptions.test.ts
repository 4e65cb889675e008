/** Tests reading and updating the `--known` file on disk. */
import { lstatSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { findingKinds, findingOf } from '../../models';
import { failed, type MarkableReport } from '../../reports';
import { decideWith, openKnownFile, type KnownFile, knownFlags } from './knownOptions';
import { newCommand } from './flags';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'known-options-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true }));

let log = '';
beforeEach(() => {
  log = '';
  jest.spyOn(process.stderr, 'write').mockImplementation((text) => Boolean((log += String(text))));
});
afterEach(() => jest.restoreAllMocks());

const lostWrite = findingOf(findingKinds.lost, { observed: 'a is gone' });
const run: MarkableReport = {
  target: { name: 'etcd', how: '', memberCount: 3 },
  notes: [],
  properties: [failed({ id: 'durable', title: 'No write is lost' }, {}, lostWrite)],
};

function parsed(...words: readonly string[]): KnownFile {
  const command = newCommand('verify', knownFlags).action(() => undefined);
  return command.parse(words, { from: 'user' }).opts<{ known: KnownFile }>().known;
}

test('--known reads its file in any supported encoding', () => {
  const entry = '- { promise: watch-prev-kv, reason: für später, until: 2027-03-31 }\n';
  const file = join(DIRECTORY, 'known.yaml');
  const known = (content: Buffer | string): unknown => {
    writeFileSync(file, content);
    return parsed('--known', file).entries;
  };
  const utf8 = known(entry);
  expect(utf8).toMatchObject([
    { promise: 'watch-prev-kv', reason: 'für später', until: '2027-03-31' },
  ]);
  expect(known(`\ufeff${entry}`)).toEqual(utf8);
  expect(known(Buffer.from(`\ufeff${entry}`, 'utf16le'))).toEqual(utf8);
  expect(() => known(Buffer.from(entry, 'latin1'))).toThrow('save the file as UTF-8');
  expect(() => known('- a\n- *-alive')).toThrow(`--known ${file}: line 2: `);
});

test('--known accepts a missing file only with --update-known, which creates it', () => {
  const file = join(DIRECTORY, 'ci', 'new.yaml');
  expect(() => parsed('--known', file)).toThrow('--update-known creates it');
  expect(() => parsed('--update-known')).toThrow('needs --known FILE');
  const markedReport = decideWith(run, parsed('--known', file, '--update-known'));
  expect(markedReport.properties[0]!.known).toContain('Acknowledged writes were lost');
  expect(log).toBe(`${file}: added lost: Acknowledged writes were lost\n`);
  expect(parsed('--known', file).entries).toMatchObject([{ finding: 'lost' }]);
});

test('--update-known keeps a symlink, the file mode, and edits made during the run', () => {
  const [file, link] = [join(DIRECTORY, 'real.yaml'), join(DIRECTORY, 'link.yaml')];
  writeFileSync(file, '', { mode: 0o600 });
  symlinkSync(file, link);
  const known = openKnownFile(link, true);
  writeFileSync(file, '- stale\n');
  decideWith(run, known);
  expect(readFileSync(file, 'utf8')).toMatch(/^- stale\n- \{ finding: lost, /);
  expect(lstatSync(link).isSymbolicLink()).toBe(true);
  expect(lstatSync(file).mode & 0o777).toBe(0o600);
});

test('--update-known leaves the file unchanged if the run is interrupted', () => {
  const file = join(DIRECTORY, 'interrupted.yaml');
  writeFileSync(file, '# Ours.\n');
  expect(decideWith(run, openKnownFile(file, true), true).properties[0]!.known).toBeUndefined();
  expect(readFileSync(file, 'utf8')).toBe('# Ours.\n');
  expect(log).toContain('interrupted');
});

it.each<[string, (text: string) => Buffer]>([
  ['a BOM', (text) => Buffer.from(`\ufeff${text}`)],
  ['CR', (text) => Buffer.from(text.replaceAll('\n', '\r'))],
  ['UTF-16 and CRLF', (text) => Buffer.from(`\ufeff${text}`.replaceAll('\n', '\r\n'), 'utf16le')],
  ['big-endian UTF-16', (text) => Buffer.from(text, 'utf16le').swap16()],
  ['gzip', (text) => gzipSync(text)],
])('an update keeps the form of a file with %s', (form, encode) => {
  const path = join(DIRECTORY, 'form.yaml');
  const updated = (content: string | Buffer): Buffer => {
    writeFileSync(path, content);
    decideWith(run, openKnownFile(path, true));
    return readFileSync(path);
  };
  const text = '# Caf\xe9\n- other\n';
  const expected = updated(text);
  const actual = updated(encode(text));
  if (form === 'gzip') expect(gunzipSync(actual)).toEqual(expected);
  else expect(actual).toEqual(encode(expected.toString()));
});

it('an update creates the file to which a dangling link points', () => {
  const link = join(DIRECTORY, 'dangling.yaml');
  symlinkSync('later.yaml', link);
  decideWith(run, openKnownFile(link, true));
  expect(lstatSync(link).isSymbolicLink()).toBe(true);
  expect(readFileSync(join(DIRECTORY, 'later.yaml'), 'utf8')).toContain('finding: lost');
});
