/**
 * A reference member behind a front, in one process, so that faults hit both:
 *
 *   node memberMain.js STORE PORT INNER_PORT DATA_DIRECTORY
 *
 * STORE is a list of unusual habits and ids of generated stores, with commas between them.
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';

import { packageDirectory } from '../../../src/base/runtime/packageDirectory';
import { combined, startFront } from './front';
import { generatedStores } from './generatedStores';
import { unusualStores, type Habit } from './unusualStores';

const [store, port, innerPort, data] = process.argv.slice(2) as [string, string, string, string];
const main = join(packageDirectory(), 'dist/src/cli/main.js');
const alterations = store
  .split(',')
  .map(
    (name) =>
      generatedStores.find(({ id }) => id === name)?.create() ?? unusualStores[name as Habit](),
  );
const flags = {
  'data-dir': data,
  'listen-client-urls': `http://127.0.0.1:${innerPort}`,
  'listen-peer-urls': 'http://127.0.0.1:0',
  'watch-progress-notify-interval': '1s',
};

process.argv = [
  process.execPath,
  main,
  'serve',
  ...Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]),
];
createRequire(main)(main);
void startFront(`127.0.0.1:${innerPort}`, combined(alterations), Number(port)).then((front) =>
  process.once('SIGTERM', () => front[Symbol.dispose]()),
);
