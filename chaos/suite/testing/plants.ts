/**
 * Members of the reference with one defect: a script that Node loads before each member
 * changes one method of what was built.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { packageDirectory } from '../../../reports';
import { play, type ClusterTest, type Judgement } from '../../stage';
import type { ProcessCluster } from '../../targets/processCluster';
import { referenceProcess } from '../../targets/referenceProcess';

export interface Plant {
  /** Below `dist/src`, without the suffix. */
  readonly module: string;
  readonly className: string;
  readonly method: string;
  /** Statements that come before the method, with `this` and its arguments `given`. */
  readonly first: string;
}

export function planted(
  { module, className, method, first }: Plant,
  directory: string,
  memberCount = 1,
): ProcessCluster {
  const path = join(packageDirectory(), 'dist', 'src', `${module}.js`);
  const script = join(directory, `${className}-${method}.js`);
  writeFileSync(
    script,
    `const { prototype } = require(${JSON.stringify(path)}).${className};
const { ${method}: right } = prototype;
prototype.${method} = function (...given) {
  ${first}
  return right.apply(this, given);
};
`,
  );
  const unbundled = join(packageDirectory(), 'src', 'packaging', 'testing', 'unbundled.cjs');
  const nodeArgv = ['--require', unbundled, '--require', script];
  return referenceProcess({ nodeArgv, memberCount, directory });
}

/** Plays a situation once, on as many members with that defect as it wishes for. */
export async function playedOn(plant: Plant, situation: ClusterTest): Promise<Judgement> {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-planted-'));
  try {
    const played = await play(situation, {
      makeCluster: (_, { memberCount = 3 }) =>
        Promise.resolve(planted(plant, directory, memberCount)),
      seed: 'test',
    });
    return played.stop === undefined ? played.found : played.stop;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
