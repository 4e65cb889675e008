/**
 * Tests that a member reuses memory between loads, and returns to its previous size when idle (M11
 * in docs/internals/reference-store.md). How close it gets depends on the allocator.
 */
import { anonymousMiB } from '../../../chaos/stage/gauges/memorySampler';
import { beyondSample } from '../../../properties/setup/sample';
import { memoryEnvironment } from '../../base/runtime/memoryEnvironment';
import { setTimeout as pass } from 'node:timers/promises';
import { untilOk } from '../../reference/server/testing/memberCluster';
import { ServedMember } from '../../reference/server/testing/servedMember';
import { MIB } from '../../base/helpers/sizes';

const CONCURRENCY = 8;
/** Allowed memory after a second load, relative to the first. A leak would double the memory. */
const GROWTH_RATIO_MAX = 1.4;
/** Allowed memory after the load, as a multiple of the idle member's memory. */
const IDLE_RATIO_MAX = 1.25;
/** How long a member may take to release memory (bound M11). */
const RELEASE_MS = 60_000;
/** A put that is sent again adds to the load, so only a hang may reach this limit. */
const PUT_LIMIT_MS = 170_000;

/** Overwrites one key with `valueCount` values of 1 MiB each. */
async function load(member: ServedMember, valueCount: number): Promise<void> {
  let next = 0;
  const put = async (): Promise<void> => {
    while (next < valueCount) {
      const value = ''.padEnd(MIB, `${next++}`);
      await untilOk(() => member.client.put({ key: 'status', value }, { timeoutMs: PUT_LIMIT_MS }));
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, put));
}

async function growthRatio(...flags: readonly string[]): Promise<number> {
  const member = await ServedMember.make(...flags);
  try {
    member.start();
    await load(member, 60);
    const before = member.anonymousBytes();
    await load(member, 90);
    return member.anonymousBytes() / before;
  } finally {
    await member.close();
  }
}

/** Returns the memory after a load and an idle period, relative to that before the load. */
async function releasedRatio(member: ServedMember): Promise<number> {
  await untilOk(() => member.client.put({ key: 'first', value: '' }));
  const before = member.anonymousBytes();
  await load(member, 80);
  const deadline = performance.now() + RELEASE_MS;
  for (;;) {
    const ratio = member.anonymousBytes() / before;
    if (ratio <= IDLE_RATIO_MAX || performance.now() > deadline) return ratio;
    await pass(200);
  }
}

describe('the memory of a member', () => {
  if (anonymousMiB(process.pid) === null) {
    it.todo('skipped: needs Linux');
    return;
  }

  it('returns to its previous size after a load', async () => {
    const member = await ServedMember.make();
    try {
      member.start({ environment: memoryEnvironment });
      const ratio = await releasedRatio(member);
      expect(ratio).toBeLessThanOrEqual(IDLE_RATIO_MAX);
    } finally {
      await member.close();
    }
  });

  it('is no higher after a long load than after a short one', async () => {
    const ratio = await growthRatio();
    expect(ratio).toBeLessThan(GROWTH_RATIO_MAX);
  });

  beyondSample(it)('grows with the load when the in-memory backend is used', async () => {
    const ratio = await growthRatio('--backend', 'memory');
    expect(ratio).toBeGreaterThan(GROWTH_RATIO_MAX);
  });
});
