/** Runs the recipes in docs/recipes: the one for Redis, or all of them with `RECIPES=all`. */
import { spawnSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';

import { loopDiskSkipReason } from '../cluster/targets/processes/loopDisk';
import { canIdentifySockets } from '../cluster/targets/network/socketTable';
import { Project, ROOT } from './testing/project';

const LOST = /\d+ of \d+ acknowledged writes were lost/;
const wantsAll = process.env['RECIPES'] === 'all';

/** Each test of a recipe by a part of its title, with the failure that a weak one must report. */
const recipes: readonly (readonly [store: string, title: string, failure?: RegExp])[] = [
  ['redis', 'safe'],
  ['redis', 'weak', LOST],
  ['nats', 'safe'],
  ['nats', 'weak: a power failure', LOST],
  ['nats', 'weak: a damaged file', LOST],
  ['zookeeper', 'safe'],
  ['zookeeper', 'weak', /Stale read|No order of the requests/],
];

/** Damage hits a random place, which may be harmless, so that test searches this many places. */
const DAMAGES_MAX = 3;

async function run(store: string, title: string): Promise<{ status: string; message: string }> {
  const project = new Project('ioredis', '@nats-io');
  try {
    cpSync(join(ROOT, 'docs', 'recipes'), project.folder, { recursive: true });
    const results = Object.values(await project.jest(`${store}.test`, '-t', title).results);
    const { status = 'missing', failureMessages = [] } =
      results.find((result) => result.title.startsWith(title)) ?? {};
    return { status, message: failureMessages.join('\n') };
  } finally {
    project.remove();
  }
}

function skipReason(store: string, title: string): string | undefined {
  if (wantsAll) return title.includes('power') ? loopDiskSkipReason() : undefined;
  if (store !== 'redis') return 'set RECIPES=all';
  if (!canIdentifySockets()) return 'needs Linux';
  return spawnSync('redis-server', ['--version']).error && 'no redis-server on PATH';
}

for (const [store, title, failure] of recipes) {
  const reason = skipReason(store, title);
  if (reason !== undefined) {
    it.todo(`skipped: the recipe for ${store} (${title}): ${reason}`);
    continue;
  }
  // The two tests of Redis mostly wait for the sentinels.
  (wantsAll ? it : it.concurrent)(
    `the recipe for ${store} has a test that ${failure ? 'fails' : 'passes'} (${title})`,
    async () => {
      let result = await run(store, title);
      const runsMax = title.includes('damaged') ? DAMAGES_MAX : 1;
      for (let n = 1; result.status === 'passed' && n < runsMax; n += 1)
        result = await run(store, title);
      expect(result.message).toMatch(failure ?? /^$/);
      expect(result.status).toBe(failure ? 'failed' : 'passed');
    },
    600_000,
  );
}
