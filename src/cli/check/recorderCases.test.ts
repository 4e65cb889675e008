/** Small histories in the formats of custom recorders, each with its expected verdict. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runCheck, type CheckCommandOptions } from '../commands/check';

const FOLDER = join(__dirname, 'testing', 'cases');

const cases = readFileSync(join(FOLDER, 'expected.tsv'), 'utf8')
  .split('\n')
  .slice(1)
  .map((line) => line.split('\t'))
  .filter(([file = '']) => /\.(?:jsonl?|edn|csv)$/.test(file))
  .map(([file, expected]) => [file!, expected!] as const);

/** Extracts the command-line options from an entry in expected.tsv. */
function optionsIn(expected: string): CheckCommandOptions {
  const model = /--model (\w+)/.exec(expected)?.[1];
  const initial = /--initial ([\w.-]+\.json)/.exec(expected)?.[1];
  const fields = /--fields ([^\s`]+)/.exec(expected)?.[1];
  return {
    ...(fields === undefined ? {} : { fields }),
    ...(model === undefined ? {} : { model }),
    ...(initial === undefined ? {} : { initial: join(FOLDER, initial) }),
  };
}

/** Per file: text that the output must contain, and optionally text that it must not contain. */
const expectedTexts: Readonly<Record<string, readonly [has: string, lacks?: string]>> = {
  'explained-by-later-failure.jsonl': ['7 was read before anything wrote it', 'recorded as failed'],
  'key-with-line-end-fail.jsonl': ['get(x\\n\\u001b[32mok)', '\u001b'],
  'release-refused-names-its-cause.edn': ['requested lease not found'],
  'writes-numbers-reads-texts-ok.jsonl': ['was read as 1'],
};

/** Whether the output is one of the alternatives that expected.tsv allows. */
function isAllowed(expected: string, code: number, out: string): boolean {
  const field = /an error that names(?: the fields| `([\w.]+)`)/.exec(expected);
  if (field !== null && code === 64) return out.includes(field[1] ?? '--fields');
  if (expected.includes('save the file as UTF-8')) return out.includes('save the file as UTF-8');
  return expected.includes('what was not judged') && out.includes('not checked');
}

describe('a history from a custom recorder', () => {
  for (const [file, expected] of cases) {
    test(`${file}: ${expected}`, async () => {
      let out = '';
      const print = (text: string): unknown => (out += text);
      const io = { out: print, err: print, now: () => 0 };
      const code = await runCheck([join(FOLDER, file)], optionsIn(expected), io);
      const verdict = /^(ok|fail|unknown) /m.exec(out)?.[1];
      const isExpected = verdict === /^\w+/.exec(expected)![0] || isAllowed(expected, code, out);
      expect({ isRight: isExpected, out }).toEqual({ isRight: true, out });
      const [has = '', omits] = expectedTexts[file] ?? [];
      expect(out).toContain(has);
      if (omits !== undefined) expect(out).not.toContain(omits);
    });
  }
});
