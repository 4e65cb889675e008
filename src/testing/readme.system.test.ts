/** The README's comparison of two etcd releases prints the lines that the README shows. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { codeBlocks } from './codeBlocks';
import { readPage } from './manual';

const cwd = process.env['ETCDS'] ?? '';
const example = codeBlocks(readPage('README.md'), 'text').find((one) =>
  one.includes('--baseline'),
)!;
const [command, ...lines] = example.split('\n').map((line) => line.trim());
const binaries = command!.match(/etcd-[\d.]+/g)!;

if (binaries.every((name) => existsSync(join(cwd, name)))) {
  it('prints the documented changes', () => {
    const main = join(__dirname, '../../dist/src/cli/main.js');
    const words = command!.replace('$ npx crucible ', '').split(' ');
    const run = spawnSync(process.execPath, [main, ...words], { cwd, encoding: 'utf8' });
    const printed = run.stdout.replaceAll(/\s+/g, ' ');
    expect(lines.filter((line) => line !== '...' && !printed.includes(line))).toEqual([]);
    expect(run.status).toBe(1);
  }, 1_800_000);
} else {
  it.todo(`skipped: ETCDS needs ${binaries.join(' and ')}`);
}
