/** Tests the package as a user would: imported by name in a separate project. */

import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';

const ROOT = join(__dirname, '../..');
let project: string;
let importedModules: readonly string[];

beforeAll(() => {
  project = mkdtempSync(join(tmpdir(), 'crucible-library-'));
  const packageDir = join(project, 'node_modules', 'raft-crucible');
  mkdirSync(packageDir, { recursive: true });
  cpSync(join(ROOT, 'package.json'), join(packageDir, 'package.json'));
  const { metafile } = buildSync({
    entryPoints: ['index', 'matcher'].map((name) => join(ROOT, 'src', `${name}.ts`)),
    outdir: join(packageDir, 'dist', 'src'),
    bundle: true,
    platform: 'node',
    packages: 'external',
    metafile: true,
    format: 'cjs',
  });
  importedModules = Object.values(metafile.outputs).flatMap(({ imports }) =>
    imports.map((entry) => entry.path),
  );
});

afterAll(() => {
  rmSync(project, { recursive: true, force: true });
});

function runScript(...lines: readonly string[]): string {
  writeFileSync(join(project, 'script.js'), lines.join('\n'));
  return execFileSync(process.execPath, ['script.js'], { cwd: project, encoding: 'utf8' });
}

const HISTORIES_SOURCE = `
  const operation = (id, f, input, output) => ({
    id, process: id, f, key: 'x', input, output, call: 10 * id, return: 10 * id + 5, outcome: 'ok',
  });
  const good = [operation(0, 'write', 1, 1), operation(1, 'read', null, 1)];
  const bad = [operation(0, 'write', 1, 1), operation(1, 'read', null, 2)];
`;

describe('the library', () => {
  it('imports no other npm package', () => {
    expect(importedModules.filter((name) => !name.startsWith('node:'))).toEqual([]);
  });

  it('checks a history and explains why it is not linearizable', () => {
    const out = runScript(
      "const { checkLinearizable, explainFailure, models } = require('raft-crucible');",
      HISTORIES_SOURCE,
      'console.log(checkLinearizable(good, models.register()).verdict);',
      'console.log(explainFailure(bad, models.register()).counterexamples[0].message);',
    );
    expect(out).toMatch(/^ok\nread\(x\) -> 2 by process 1 cannot be linearized/);
  });

  it('checks a history against a small custom model', () => {
    const out = runScript(
      "const { checkLinearizable, ILLEGAL } = require('raft-crucible');",
      `const counter = {
        name: 'counter',
        init: () => 0,
        step: (count, { f, output, outcome }) => {
          if (f === 'increment') return count + 1;
          return outcome === 'info' || output === count ? count : ILLEGAL;
        },
      };`,
      `const run = (seen) => [
        { id: 0, process: 0, f: 'increment', call: 0, return: 5, outcome: 'ok' },
        { id: 1, process: 1, f: 'read', output: seen, call: 6, return: 9, outcome: 'ok' },
      ];`,
      'console.log([1, 2].map((n) => checkLinearizable(run(n), counter).verdict).join());',
    );
    expect(out).toBe('ok,fail\n');
  });

  it('provides an expect matcher that explains failed and inconclusive checks', () => {
    const expectPath = createRequire(join(ROOT, 'package.json')).resolve('expect');
    const out = runScript(
      `const { expect } = require(${JSON.stringify(expectPath)});`,
      "const { models } = require('raft-crucible');",
      "expect.extend(require('raft-crucible/matcher').linearizabilityMatchers);",
      HISTORIES_SOURCE,
      'const register = models.register();',
      'expect(good).toBeLinearizable(register);',
      'expect(bad).not.toBeLinearizable(register);',
      'const tell = (run) => { try { run(); } catch ({ message }) { console.log(message); } };',
      'tell(() => expect(bad).toBeLinearizable(register));',
      'tell(() => expect(good).not.toBeLinearizable(register));',
      'const spent = { nodesMax: 0, deciders: false };',
      'tell(() => expect(good).toBeLinearizable(register, spent));',
      'tell(() => expect(good).not.toBeLinearizable(register, spent));',
    );
    const [fails, passes, ...inconclusive] = out.trim().split('\n');
    expect(fails).toContain('not linearizable for the model register: read(x) -> 2 by process 1');
    expect(passes).toContain('is linearizable for the model register, but was expected not to be');
    expect(inconclusive).toHaveLength(2);
    for (const line of inconclusive) expect(line).toContain('was inconclusive');
  });
});
