/**
 * Runs each command of the analyses in `docs/findings` as printed. It must show its defect, and
 * print the text in its comment. The control of each script must pass.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';

import { codeBlocks } from './codeBlocks';
import { readPage } from './manual';

const ROOT = join(__dirname, '../..');
const binaries = { etcd: 'etcd-3.7.5', kine: 'kine-0.17.8' };
const pathOf = (binary: string): string => resolve(process.env['ETCDS'] ?? '', binary);

const examples = codeBlocks(readPage('docs/findings/README.md'), 'sh')
  .flatMap((block) => block.trim().split('\n'))
  .map((line) => line.split(/ +# /) as [command: string, output: string]);
const scripts = examples.map(([command]) => command).filter((one) => one.startsWith('bash '));

function skipReason(): string | undefined {
  const names = Object.values(binaries);
  if (!names.map(pathOf).every(existsSync)) return `ETCDS needs ${names.join(' and ')}`;
  return process.getuid?.() === 0 ? undefined : 'a real power failure needs root';
}

describe('a command of the analyses', () => {
  const reason = skipReason();
  if (reason !== undefined) {
    it.todo(`skipped: ${reason}`);
    return;
  }
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'crucible-findings-'));
    for (const [name, binary] of Object.entries(binaries)) {
      symlinkSync(pathOf(binary), join(folder, name));
    }
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  function run(command: string) {
    const env = { ...process.env, PATH: `${folder}${delimiter}${process.env['PATH']}` };
    const options = { cwd: ROOT, env, encoding: 'utf8' } as const;
    const { status, stdout } = spawnSync('sh', ['-c', `${command} 2>&1`], options);
    return { status, printed: stdout.replaceAll(/\s+/g, ' ') };
  }

  it.each(examples)('shows its defect: %s', (command, output) => {
    const { status, printed } = run(command);
    expect(printed).toContain(output);
    expect(status).toBe(1);
  });

  it.each(scripts)('passes as a control: %s --control', (script) => {
    const { status, printed } = run(`${script} --control`);
    expect(status === 0 ? 'passed' : printed).toBe('passed');
  });
});
