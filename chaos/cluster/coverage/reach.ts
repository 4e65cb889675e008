/** `--diff`: collects the coverage of a run, and says which changed lines no test has reached. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import type { RunReport } from '../../../reports';
import type { Reach } from '../../../reports/result/changes';
import { sum } from '../../../src/base/helpers/lists';
import type { TargetChoice } from '../targets/makeTarget';
import { changedBlocks, type Diff } from './diff';
import { tallyLines } from '../targets/counters/sampling';

const PROFILE = 'coverage.out';

export async function runWithCoverage(
  { target, diff, directory }: { target: TargetChoice; diff: Diff; directory: string },
  run: (target: TargetChoice) => Promise<RunReport>,
): Promise<RunReport> {
  const folder = resolve(directory, '.coverage');
  mkdirSync(folder, { recursive: true });
  try {
    const report = await run(
      target.kind === 'endpoints' ? target : { ...target, coverage: folder },
    );
    const text = readdirSync(folder)
      .map((file) => readFileSync(join(folder, file), 'utf8'))
      .join('');
    const profile = mergedProfile(text);
    if (profile.size === 0) return { ...report, reach: { lineCount: 0, files: [] } };
    const lines = [...profile].map(([block, hasRun]) => `${block} ${Number(hasRun)}\n`);
    writeFileSync(join(directory, PROFILE), `mode: set\n${lines.join('')}`);
    const lostCount = text.split(tallyLines.started).length - text.split(tallyLines.read).length;
    return { ...report, reach: { ...reachOf(diff, profile), profile: PROFILE, lostCount } };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Returns whether each block has run in any member. */
function mergedProfile(text: string): ReadonlyMap<string, boolean> {
  const profile = new Map<string, boolean>();
  for (const [, block = '', count] of text.matchAll(/(.+) (\d)\n/g))
    profile.set(block, count === '1' || profile.get(block) === true);
  return profile;
}

export function reachOf(diff: Diff, profile: ReadonlyMap<string, boolean>): Reach {
  const changed = changedBlocks(diff, profile.keys());
  const files = [...diff.keys()].flatMap((file) => {
    const own = changed.get(file);
    if (own === undefined) return { file };
    const lines = [...own.keys()].filter((line) => !own.get(line)!.some((one) => profile.get(one)));
    return lines.length === 0 ? [] : { file, lines };
  });
  return { lineCount: sum([...changed.values()].map(({ size }) => size)), files };
}
