/** A model file is imported as a module, which needs a real process. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const MAIN = join(__dirname, '../../../dist/src/cli/main.js');
const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-list-append-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true }));

test.each([':append', ':w'])("a user's own model checks Jepsen transactions with %s", (write) => {
  const model = join(DIRECTORY, 'anything.cjs');
  writeFileSync(model, "module.exports = { name: 'anything', init: () => 0, step: () => 0 };");
  const input = [`[${write} 0 1]`, '[:r 0 nil]']
    .flatMap((step) =>
      ['invoke', 'ok'].map((type) => `{:type :${type} :f :txn :process 0 :value [${step}]}\n`),
    )
    .join('');
  const { stdout } = spawnSync(process.execPath, [MAIN, 'check', '--json', '--model', model, '-'], {
    input,
  });
  expect(JSON.parse(String(stdout))).toMatchObject({ verdict: 'ok', model: 'anything' });
});
