/** No field, whatever it is called and however well it fits, explains a violation away. */

import fc from 'fast-check';
import { readHistory } from '../../history';
import type { CheckCommandOptions } from '../commands/check';
import { check } from './testing/checkLines';
import { decoyLines, decoyRuns } from './testing/decoys';

const RUNS = 150;
const ADVICE_STEPS_MAX = 3;
const OPTION = /--(fields|missing|initial|model)[ =](?:'([^']*)'|([^\s;]+))/g;

/** Follows every option that an output names, and returns the options that lead to `ok`. */
async function passingAdvice(
  lines: readonly string[],
  options: CheckCommandOptions = {},
  steps = 0,
): Promise<readonly CheckCommandOptions[]> {
  const { verdict, out } = await check(lines, options);
  if (verdict === 'ok') return [options];
  if (steps === ADVICE_STEPS_MAX) return [];
  const passing: CheckCommandOptions[] = [];
  for (const [, name, quoted, plain] of out.matchAll(OPTION)) {
    const advised = { ...options, [name!]: quoted ?? plain };
    if (JSON.stringify(advised) !== JSON.stringify(options))
      passing.push(...(await passingAdvice(lines, advised, steps + 1)));
  }
  return passing;
}

test('a history with a planted violation never passes, whichever advice is followed', async () => {
  const property = fc.asyncProperty(decoyRuns, async (run) => {
    const lines = decoyLines(run);
    expect({ lines, passing: await passingAdvice(lines) }).toEqual({ lines, passing: [] });
  });
  await fc.assert(property, { numRuns: RUNS });
});

test('a violation is read and fails if the key, value and result have usual names', async () => {
  const usualRuns = decoyRuns
    .filter(({ format }) => format !== 'wrapped')
    .map((run) => ({ ...run, hasKeys: true, valueName: 'value', resultName: 'result' }) as const);
  const property = fc.asyncProperty(usualRuns, async (run) => {
    const lines = decoyLines(run);
    expect(() => readHistory(lines.join('\n'))).not.toThrow();
    expect({ lines, ...(await check(lines)) }).toMatchObject({ lines, verdict: 'fail' });
  });
  await fc.assert(property, { numRuns: RUNS });
});
