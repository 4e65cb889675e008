/** Tests that isolating a member exposes linearizable reads that are served from local state. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { beyondSample } from '../../../../properties/setup/sample';
import { situations } from '..';
import { clusterWithDefect, type PlantedDefect } from '../testing/plants';
import { runSituations } from '../../../run/testing/parts';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-outsiders-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

const skipsQuorum: PlantedDefect = {
  module: 'server/assembly/memberBackend',
  className: 'MemberBackend',
  method: 'linearizableRead',
  first: 'return Promise.resolve();',
};

beyondSample(it)(
  'the partition tests detect stale reads at a member that skips the quorum check',
  async () => {
    const names = ['reads-at-a-cut-off-member', 'member-lists-under-faults'];
    const results = await runSituations({
      // One failure is enough here, so no second run reproduces it.
      situations: names.map((name) => ({
        ...situations.find((test) => test.name === name)!,
        replaysFailures: true,
      })),
      seed: 'test',
      directory: DIRECTORY,
      makeCluster: (dir) => {
        mkdirSync(dir, { recursive: true });
        return Promise.resolve(clusterWithDefect(skipsQuorum, dir, 3));
      },
      signal: new AbortController().signal,
    });
    expect(results.map(({ verdict, reason }) => `${verdict}: ${reason}`)).toEqual([
      expect.stringMatching(/^fail: m\d: get .* \(stale reads: get, /),
      expect.stringMatching(/^fail: .* despite its (?:removal|addition)/),
    ]);
  },
  600_000,
);
