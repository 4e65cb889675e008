/** End-to-end tests of the comparison, with a store that is compared with itself. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { MakeCluster } from '../../stage';
import { makeTarget } from '../../cluster/targets/makeTarget';
import { quickTimings } from '../../testing';
import { compareStores } from './compare';
import { loads } from './loads';

const makeCluster: MakeCluster = (directory, options) => {
  const { electionMs } = quickTimings;
  return makeTarget({ kind: 'reference', runtime: 'process' }, directory, {
    ...options,
    electionMs,
  });
};

test('compareStores passes all checks under a load of reconnecting watches', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-compare-'));
  try {
    const { properties } = await compareStores({
      stores: [makeCluster, makeCluster],
      load: loads.find(({ name }) => name === 'reconnects')!,
      rounds: 1,
      memberCount: 1,
      share: 0.05,
      tolerance: 10,
      seed: 'x',
      directory,
      signal: new AbortController().signal,
      onProgress: () => undefined,
    });
    expect(properties.map(({ verdict }) => verdict)).not.toContain('fail');
    expect(properties[0]!.reason).toBe('only 1 of the 6 rounds needed for a verdict');
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});

test('compareStores runs two single-member stores in turn, and skips failover', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-compare-'));
  const messages: string[] = [];
  try {
    const { names, properties, series } = await compareStores({
      stores: [makeCluster, makeCluster],
      load: loads.find(({ name }) => name === 'kubernetes')!,
      rounds: 2,
      memberCount: 1,
      share: 0.01,
      tolerance: 10,
      seed: 'x',
      directory,
      signal: new AbortController().signal,
      onProgress: (text) => messages.push(text),
    });
    expect(names[0]).toMatch(/^reference.* \(first\)$/);
    const tooFewRounds = 'only 2 of the 6 rounds needed for a verdict';
    expect(properties.map(({ id, reason }) => [id, reason])).toEqual([
      ...['memory', 'peak', 'processor', 'write'].map((id) => [id, tooFewRounds]),
      // A single member has no other member to fail over to.
      ['recovery', 'skipped, because no round produced this measurement'],
    ]);
    expect(series[0]!.lines).toHaveLength(2);
    const turns = messages.filter((text) => text.startsWith('round')).slice(0, 4);
    expect(turns.map((text) => / (first|second) /.exec(text)![1])).toEqual([
      'first',
      'second',
      'second',
      'first',
    ]);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});
