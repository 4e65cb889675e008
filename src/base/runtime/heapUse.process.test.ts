/** Tests that the reported heap limit is the old generation's, on every Node version. */

import { execFileSync } from 'node:child_process';
import { Worker } from 'node:worker_threads';
import { oldGenerationLimit } from './heapUse';
import { MIB } from '../helpers/sizes';

const REGISTER = require.resolve('esbuild-register');
const MODULE_PATH = JSON.stringify(require.resolve('./heapUse'));
const LIMIT_MIB_CODE = `require(${MODULE_PATH}).heapUse().limitBytes / ${MIB}`;

describe('the old generation limit of the V8 heap', () => {
  // V8's total limits and startup flags, as observed on Node 20, 24 and 26.
  it.each([
    { total: 112, flags: ['--max-old-space-size=64'], old: 64 },
    { total: 256, flags: ['--max_old_space_size=32', '--max-old-space-size=64'], old: 64 },
    { total: 4192, flags: ['--max-semi-space-size=30'], old: 4096 },
    { total: 433, flags: ['--max-old-space-size-percentage=1'], old: 241 },
    { total: 292, flags: [], youngMib: 192, old: 100 },
    { total: 4000, flags: [], old: 3800 },
    { total: 150, flags: [], youngMib: 192, old: 142.5 },
  ])(
    'is derived from the total limit and the flags: $total MiB, $flags, $youngMib',
    ({ total, old, ...options }) => {
      const limit = oldGenerationLimit(total * MIB, { ...options, memoryBytes: 24_100 * MIB });
      expect(limit / MIB).toBe(old);
    },
  );

  it.each([
    ['on the command line', ['--max-old-space-size=80'], ''],
    ['in the environment', [], '--max-old-space-size=80'],
  ])('equals --max-old-space-size when that flag is set: %s', (_, flags, environment) => {
    const args = [...flags, '-r', REGISTER, '-p', LIMIT_MIB_CODE];
    const env = { ...process.env, NODE_OPTIONS: environment };
    expect(execFileSync(process.execPath, args, { env, encoding: 'utf8' })).toBe('80\n');
  });

  it('equals the resource limit of a worker thread', async () => {
    const script = `require('node:worker_threads').parentPort.postMessage(${LIMIT_MIB_CODE})`;
    const worker = new Worker(script, {
      eval: true,
      execArgv: ['-r', REGISTER],
      resourceLimits: { maxOldGenerationSizeMb: 80 },
    });
    const reported = await new Promise((resolve, reject) => {
      worker.once('message', resolve).once('error', reject);
    });
    await worker.terminate();
    expect(reported).toBe(80);
  });
});
