/** Tests what becomes of the results of jobs when their threads are interrupted. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { resultsOnThreads } from './jobThreads';

const folder = mkdtempSync(join(tmpdir(), 'crucible-threads-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('an interruption keeps the result of a job that has overtaken an earlier one', async () => {
  const worker = `const { parentPort } = require('node:worker_threads');
    parentPort.on('message', (job) => job === 'endless' || parentPort.postMessage(job));`;
  writeFileSync(join(folder, 'worker.ts'), worker);
  const interruption = new AbortController();
  function* jobs(): Generator<string> {
    yield* ['endless', 'finished'];
    // A thread asks for the next job only once it has delivered its result.
    interruption.abort(new Error('interrupted'));
  }
  const options = { threads: 2, module: join(folder, 'worker'), signal: interruption.signal };
  const results: string[] = [];
  const collect = async (): Promise<void> => {
    for await (const result of resultsOnThreads<string, string>(jobs(), options)) {
      results.push(result);
    }
  };
  await expect(collect()).rejects.toThrow('interrupted');
  expect(results).toEqual(['finished']);
});
