/** Tests user-defined model files through the command line. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const COMMAND = join(__dirname, '../../dist/src/cli/main.js');
const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-model-'));

afterAll(() => {
  rmSync(DIRECTORY, { recursive: true, force: true });
});

const MODEL = `{
  name: 'sum', init: () => 0,
  step: (sum, { f, input, output }) => {
    if (f === 'crash') throw new Error('out of order');
    if (f === 'add') return sum + input;
    return output === sum ? sum : undefined;
  },
}`;

/** Builds concurrent additions and a read, so that every subset is a state to search. */
function additions(count: number, read: number): string {
  const lines: object[] = [];
  for (let id = 0; id < count; id++) {
    lines.push({ id, process: id, type: 'invoke', f: 'add', value: 2 ** id, time: id });
  }
  for (let id = 0; id < count; id++) {
    lines.push({ id, process: id, type: 'ok', f: 'add', time: count + id });
  }
  const last = { id: count, process: 0, f: 'read', time: 3 * count };
  lines.push({ ...last, type: 'invoke' }, { ...last, type: 'ok', value: read });
  return lines.map((line) => JSON.stringify(line)).join('\n');
}

function write(name: string, text: string): string {
  const path = join(DIRECTORY, name);
  writeFileSync(path, text);
  return path;
}

function check(modelFile: string, history: string): { code: number | null; text: string } {
  const args = [COMMAND, 'check', history, '--model', modelFile, '--threads', '2'];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  // Join wrapped lines, since where they break depends on the length of the path.
  return { code: status, text: (stdout + stderr).replaceAll(/\n +/g, ' ') };
}

describe('crucible check --model with a file', () => {
  const files = [
    ['model.cjs', `module.exports = ${MODEL}`],
    ['model.mjs', `export default ${MODEL}`],
    ['named.mjs', `export const model = ${MODEL}`],
  ] as const;

  test.each(files)('checks a history with the model that the file exports: %s', (name, text) => {
    const result = check(write(name, text), write('right.jsonl', additions(3, 7)));
    expect(result.text).toMatch(/^ok .*model sum/m);
    expect(result.code).toBe(0);
  });

  test('checks a hard history on worker threads', () => {
    // This history needs a search long enough to be moved to worker threads.
    const [name, text] = files[0];
    const result = check(write(name, text), write('wrong.jsonl', additions(15, 3)));
    expect(result.text).toMatch(/^fail .*model sum/m);
    expect(result.code).toBe(1);
  });

  test.each([
    ['exports no model', 'export const one = 1;', 'must export a model, { name, init, step }'],
    ['is not JavaScript', 'model:', 'cannot be loaded'],
  ])('rejects an unusable model file and names it in the error: %s', (_, text, message) => {
    const file = write('refused.mjs', text);
    const rejected = check(file, write('right.jsonl', additions(3, 7)));
    expect(rejected.text).toContain(`${file}: ${message}`);
    expect(rejected.code).toBe(64);
  });

  test('reports an error thrown by the model together with the operation', () => {
    const history = additions(3, 7).replaceAll('read', 'crash');
    const result = check(write('throws.cjs', files[0][1]), write('crash.jsonl', history));
    expect(result.text).toContain('operation 3 by process 0: the model sum threw Error: out of');
    expect(result.code).toBe(64);
  });
});
