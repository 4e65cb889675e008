/** A store runs on virtual time however it schedules its work, or else the test says why not. */

import { execFileSync } from 'node:child_process';
import { AsyncLocalStorage } from 'node:async_hooks';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buildSync } from 'esbuild';
import fc from 'fast-check';

import { kv } from '../../models';
import { linearizable, type Environment } from '.';
import { propertyFailureOf } from './testing';

const common = { model: kv(), operations: { get: fc.constant('x') }, seed: 1, numRuns: 20 };

describe('a chain of nextTick callbacks', () => {
  const start = ({ now }: Environment) => ({
    get: async () => {
      const startMs = now();
      const chunks = await Readable.from([1, 2, 3]).toArray();
      return now() === startMs && chunks.length === 3 ? null : 'the stream took time';
    },
  });

  it('runs to its end within one event, also under async hooks', async () => {
    await linearizable({ ...common, start });
    const storage = new AsyncLocalStorage();
    await storage.run(1, () => linearizable({ ...common, start }));
    storage.disable();
  });
});

it('a queue that all members share through setImmediate survives crashes and runs', async () => {
  const queue: (() => void)[] = [];
  const defer = (run: () => void): void => {
    if (queue.push(run) === 1) setImmediate(() => queue.splice(0).forEach((queued) => queued()));
  };
  const start = ({ members }: Environment) => {
    const [member] = members(1, () => setInterval(() => defer(() => undefined), 1));
    return { get: () => member!.ask('get', () => new Promise<void>(defer)) };
  };
  await linearizable({ ...common, start, faults: { crash: true, pause: true }, numRuns: 100 });
  expect(queue).toEqual([]);
});

it('two properties at once raise no alarm about the timers of each other', async () => {
  const start = ({ sleep }: Environment) => ({ get: () => sleep(1) });
  const test = { ...common, start, numRuns: 200, timeLimitMs: 170_000 };
  await Promise.all([linearizable(test), linearizable(test)]);
});

it('a failure that does not replay shows its history and the first difference', async () => {
  let runs = 0;
  const start = ({ hop }: Environment) => {
    const value = ++runs === 3 ? 'stale' : null;
    return { get: () => hop('get').then(() => value) };
  };
  const { message } = await propertyFailureOf(linearizable({ ...common, start }));
  expect(message).toMatch(/\n +\d+ ms {2}process \d: get\(x\) -> "stale"\n/);
  expect(message).toContain('The same plan passed when it was run again');
  expect(message).toMatch(
    /differ at event \d+:\n {2}first run: .*"stale"\n {2}second run: .*null\n/,
  );
});

describe('a library that saved a global when it was loaded', () => {
  /** For each global, code that waits with the saved reference. */
  const waits = {
    setImmediate: 'new Promise((resolve) => saved.setImmediate(resolve))',
    setTimeout: 'new Promise((resolve) => saved.setTimeout(resolve, 5))',
    'a cleared timer': 'sleep(2).then(clearTimeout.bind(null, saved.setTimeout(Date, 99)))',
    'timers/promises': 'saved.sleep(5)',
    'Math.random': 'sleep(saved.random() * 10)',
    'Date.now': 'sleep(saved.now() - Date.now() > 1000 ? (calls += 0.001) : 1)',
  };
  const program = `
    const saved = { setImmediate, setTimeout, random: Math.random, now: Date.now };
    saved.sleep = require('node:timers/promises').setTimeout;
    const { linearizable } = require('./index');
    const common = { model: require('../../models').kv(), seed: 1, numRuns: 20 };
    const operations = { get: require('fast-check').constant('x') };
    let calls = 0;
    const waits = [${Object.values(waits)
      .map((code) => `function library(sleep) { return ${code}; }`)
      .join(', ')}];
    (async () => {
      const results = [];
      for (const wait of waits) {
        const start = ({ sleep }) => ({ get: () => wait(sleep).then(() => null) });
        const run = linearizable({ ...common, operations, start });
        results.push(await run.then(() => 'passed', ({ message }) => message));
      }
      console.log(JSON.stringify(results));
    })();`;

  function bundle(contents: string): string {
    const stdin = { contents, resolveDir: __dirname };
    const { outputFiles } = buildSync({ stdin, bundle: true, platform: 'node', write: false });
    return `(() => { ${outputFiles[0]!.text} })();`;
  }

  function resultsOf(input: string): readonly string[] {
    const printed = execFileSync(process.execPath, ['-'], { input, encoding: 'utf8' });
    return JSON.parse(printed) as string[];
  }

  it('fails the test with its stack and the line to add', () => {
    const results = resultsOf(bundle(program));
    const used = results.map((text) => /^the store uses (.*?), /.exec(text)?.[1]);
    const timers = Array<string>(4).fill('a real timer');
    expect(used).toEqual([...timers, 'the real Math.random', 'the real Date.now']);
    for (const text of results) {
      expect(text).toMatch(/\n +at library\d* \(/);
      expect(text).toContain("setupFiles: ['raft-crucible/property/setup']");
    }
  });

  it('runs on virtual time after the setup module, even from another copy of it', () => {
    const setup = bundle(`require(${JSON.stringify(join(__dirname, 'setup.ts'))})`);
    expect(resultsOf(setup + bundle(program))).toEqual(Object.keys(waits).map(() => 'passed'));
  });
});
