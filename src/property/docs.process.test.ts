/** Runs the examples of property tests in the manual, which must fail as documented. */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';

import { codeBlocks } from '../testing/codeBlocks';

const ROOT = join(__dirname, '..', '..');

function outputOf(example: string): string {
  // The examples name no seed, and the shrunk failure differs from one seed to the next.
  const program = example.replace('linearizable({', '$& seed: 1,');
  const contents = `
    const test = (_: string, run: () => Promise<void>) =>
      void run().catch(({ message }: Error) => console.log(message));
    ${program}`;
  const { outputFiles } = buildSync({
    stdin: { contents, loader: 'ts', resolveDir: ROOT },
    alias: {
      'raft-crucible/property': join(ROOT, 'src', 'property', 'index.ts'),
      'raft-crucible': join(ROOT, 'src', 'index.ts'),
    },
    bundle: true,
    platform: 'node',
    format: 'cjs',
    write: false,
  });
  const input = outputFiles[0]!.text;
  return execFileSync(process.execPath, ['-'], { input, encoding: 'utf8' });
}

test.each([
  [0, 'FAULT failover'],
  [1, 'crashes'],
])('example %i finds the bug that the page describes, at the step "%s"', (index, step) => {
  const page = readFileSync(join(ROOT, 'docs', 'write-tests', 'property.md'), 'utf8');
  const printed = outputOf(codeBlocks(page, 'ts')[index]!);
  expect(printed).toMatch(/^not linearizable: .* cannot be linearized/);
  expect(printed).toContain(step);
  expect(printed).toContain('{ seed: 1,');
  expect(printed.trim().split('\n').length).toBeLessThan(50);
});

test("the README's test prints the failure that it shows", () => {
  const page = readFileSync(join(ROOT, 'README.md'), 'utf8');
  const shown = codeBlocks(page, 'text').find((text) => text.startsWith('not linearizable'))!;
  const example = codeBlocks(page, 'ts')[0]!.replace("import { test } from '@jest/globals';", '');
  const unwrapped = (text: string): string => text.replaceAll(/\s+/g, ' ');
  expect(unwrapped(outputOf(example))).toContain(unwrapped(shown));
});
