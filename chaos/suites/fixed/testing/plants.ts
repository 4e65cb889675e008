/** Injects a defect into reference members: a preloaded script patches one built method. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { packageDirectory } from '../../../../reports';
import type { Situation } from '../../harness/situation';
import { runTest, type TestVerdict } from '../../../stage';
import type { ProcessCluster } from '../../../cluster/targets/processes/processCluster';
import {
  referenceProcess,
  type ReferenceProcessOptions,
} from '../../../cluster/targets/processes/referenceProcess';

export interface PlantedDefect {
  /** Module path under `dist/src/reference`, without the extension. */
  readonly module: string;
  /** Empty for a function that the module exports. */
  readonly className: string;
  readonly method: string;
  /** Code that runs before the method; it can use `this`, its arguments `given` and the `path`. */
  readonly first: string;
}

/** With `mark(name)`, a defect leaves a note that it finds in `earlier` after a restart. */
const PRELUDE = `const { appendFileSync, readFileSync } = require('node:fs');
const dataDirectory = process.argv[process.argv.indexOf('--data-dir') + 1];
const marks = __filename + require('node:zlib').crc32(dataDirectory);
const mark = (name) => appendFileSync(marks, name + ' ');
const earlier = readFileSync(marks, { encoding: 'utf8', flag: 'a+' }).split(' ');
const isRestarted = earlier.includes('start');
const wasKilled = earlier.join().split('start').length > earlier.join().split('exit').length;
mark('start');
process.on('exit', () => mark('exit'));`;

/** Writes the script of a defect, and returns the flags with which Node loads it. */
export function nodeArgvFor(
  defects: readonly PlantedDefect[],
  directory: string,
): readonly string[] {
  const patches = defects.map(({ module, className, method, first }) => {
    const path = join(packageDirectory(), 'dist', 'src', 'reference', `${module}.js`);
    return `{
  const path = ${JSON.stringify(path)};
  const owner = require(path)${className && `.${className}.prototype`};
  const right = owner.${method};
  if (right === undefined) throw new Error('there is no ${method} to plant a defect in');
  owner.${method} = function (...given) {
    ${first}
    return right.apply(this, given);
  };
}`;
  });
  const script = join(directory, `${defects[0]!.className}-${defects[0]!.method}.js`);
  mkdirSync(directory, { recursive: true });
  writeFileSync(script, [PRELUDE, ...patches].join('\n'));
  const unbundled = join(packageDirectory(), 'src', 'packaging', 'testing', 'unbundled.cjs');
  return ['--require', unbundled, '--require', script];
}

export function clusterWithDefect(
  defect: PlantedDefect,
  directory: string,
  memberCount = 1,
  options: ReferenceProcessOptions = {},
): ProcessCluster {
  const nodeArgv = nodeArgvFor([defect], directory);
  return referenceProcess({ nodeArgv, memberCount, directory, ...options });
}

/** Runs a situation once, on a cluster whose members all have this defect. */
export async function runWithDefect(
  defect: PlantedDefect,
  situation: Situation,
): Promise<TestVerdict> {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-planted-'));
  try {
    const run = await runTest(situation, {
      makeCluster: (_, { memberCount = 3 }) =>
        Promise.resolve(clusterWithDefect(defect, directory, memberCount)),
      seed: 'test',
    });
    return run.stop === undefined ? run.result : run.stop;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
