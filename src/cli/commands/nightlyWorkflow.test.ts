/** Checks the nightly workflow against this package: its commands, shards and scripts. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { scenarios } from '../../../chaos';
import { parseTarget } from '../verify/target';
import { chaosCommand, shardOf } from './chaos';
import { reportCommand } from './report';
import { parseShard } from '../numbers';

const ROOT = join(__dirname, '../../..');
const WORKFLOW = readFileSync(join(ROOT, '.github/workflows/nightly.yml'), 'utf8');

/** Returns the shell lines of all steps; a folded YAML block counts as one line. */
function shellLines(): readonly string[] {
  const lines = WORKFLOW.split('\n');
  return lines.flatMap((line, at) => {
    const [, before, first] = /^( *(?:- )?)run: (.*)$/.exec(line) ?? [];
    if (before === undefined || first === undefined) return [];
    if (first !== '>-' && first !== '|') return [first];
    const rest = lines.slice(at + 1);
    const end = rest.findIndex((next) => next.search(/\S|$/) <= before.length);
    const block = rest.slice(0, end).map((text) => text.trim());
    return first === '>-' ? [block.join(' ')] : block;
  });
}

function matrix(name: string): readonly string[] {
  const list = new RegExp(`^ *${name}: \\[(.*)\\]$`, 'm').exec(WORKFLOW)?.[1];
  return list!.split(',').map((word) => word.trim().replace(/^'(.*)'$/, '$1'));
}

/** Returns the arguments that the shell passes to `crucible` for one matrix entry. */
function argvOf(command: string, matrixEntry: Readonly<Record<string, string>>): readonly string[] {
  const line = shellLines().find((text) => text.includes(`main.js ${command} `))!;
  const commandLine = line
    .replace(/\$\{\{ matrix\.(\w+) \}\}/g, (_, name: string) => matrixEntry[name]!)
    .replace(/\$\{\{ github\.run_id \}\}/g, '0123abcd')
    .replace(/"\$MINUTES"/g, '30')
    .replace(/\$target/g, 'reference');
  expect(commandLine).not.toContain('${{');
  return commandLine
    .slice(commandLine.indexOf(`main.js ${command} `))
    .split(/\s+/)
    .slice(2);
}

describe('the nightly workflow', () => {
  it('runs every scenario exactly once across its shards', () => {
    const all = matrix('shard').flatMap((shard) => shardOf(scenarios, parseShard(shard)));
    expect(all.map(({ name }) => name).sort()).toEqual(scenarios.map(({ name }) => name).sort());
  });

  it('passes only valid options to `crucible chaos`', () => {
    for (const target of matrix('target')) {
      for (const runtime of matrix('runtime')) {
        for (const shard of matrix('shard')) {
          const command = chaosCommand().exitOverride();
          const argv = argvOf('chaos', { target, runtime, shard });
          const { operands, unknown } = command.parseOptions([...argv]);
          expect({ operands, unknown }).toEqual({ operands: [], unknown: [] });
          expect(command.opts()).toMatchObject({ all: true, runtime, target, minutes: 30 });
          expect(parseTarget(target, command.opts<{ runtime: 'process' }>().runtime)).toBeDefined();
        }
      }
    }
  });

  it('passes only valid options to `crucible report`, and merges the uploaded artifacts', () => {
    const command = reportCommand().exitOverride();
    const { operands, unknown } = command.parseOptions([...argvOf('report', {})]);
    const [runtimes, shards] = [matrix('runtime'), matrix('shard')].map((list) => list.join());
    const parts = `{${runtimes}}-{${shards!.replaceAll('/4', '')}}-4`;
    expect({ operands, unknown }).toEqual({
      operands: [`shards/chaos-reference-${parts}`],
      unknown: [],
    });
    expect(WORKFLOW).toContain('name: chaos-${{ steps.name.outputs.name }}');
    expect(WORKFLOW).toContain('{ pattern: chaos-*, path: shards }');
  });

  it('runs only scripts that exist', () => {
    const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
      scripts: Readonly<Record<string, string>>;
    };
    const text = shellLines().join('\n');
    const scriptNames = [...text.matchAll(/npm run (\S+)/g)].map(([, name]) => name!);
    expect(scriptNames.length).toBeGreaterThan(0);
    for (const name of scriptNames) expect(Object.keys(scripts)).toContain(name);
    for (const [file] of text.matchAll(/\.ci\/\w+/g)) {
      expect(existsSync(join(ROOT, file)) && statSync(join(ROOT, file)).mode & 0o100).toBeTruthy();
    }
  });
});
