/** Tests the advice on metrics recorded from members of real three-member clusters. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { KeySample } from './keys';
import { memoryOf } from './memory';
import { retentionOf } from './retention';
import type { AdviceInput } from './ruleInput';
import { memberAdviceFor } from './rules';
import { numberIn, scrapeOf, type Scrape } from './scrape';
import { MIB } from '../../base/helpers/sizes';

/** Loads the two recorded scrapes of a member. */
function recordedScrapes(name: string): readonly Scrape[] {
  const text = readFileSync(join(__dirname, 'testing', `${name}.txt`), 'utf8');
  return text.split('# look at ').flatMap((part) => {
    const seconds = Number.parseFloat(part);
    return part === '' ? [] : [scrapeOf(part, seconds * 1_000, seconds)];
  });
}

function recordedMember(name: string): AdviceInput {
  const [first, last] = recordedScrapes(name) as [Scrape, Scrape];
  const newestApplied = numberIn(last, 'etcd_server_proposals_applied_total')!;
  const memory = memoryOf(first, last, {});
  const retention = retentionOf(last, memory, { ...new KeySample().facts(false), keysRead: 1 });
  return {
    urls: ['m1'],
    first,
    last,
    memory,
    retention,
    newestApplied,
    memoryLimitBytes: 8 * 2 ** 30,
  };
}

it.each([
  ['idle-3.4.23', 15.4],
  ['idle-3.5.36', 12.6],
  ['idle-3.6.17', 9.2],
  ['idle-3.7.4', 4.4],
])('member %s is estimated at under 1 MiB of log and %d MiB for peers', (name, expected) => {
  const member = recordedMember(name);
  const { log, peers } = member.memory.parts!;
  expect(log.bytes / MIB).toBeLessThan(1);
  expect(peers.bytes / MIB).toBeCloseTo(expected, 0);
  expect(memberAdviceFor(member)).toEqual([]);
});

it.each(['growing-3.4.23', 'growing-3.7.4'])('the advice predicts a full quota: %s', (name) => {
  const member = recordedMember(name);
  const [first, ...others] = memberAdviceFor(member);
  expect(first).toMatchObject({ rule: 'quota', level: 'limit' });
  expect(first?.what).toMatch(/at this rate all writes are rejected in \d\d s$/);
  // There is no log-size advice, because the quota stops writes before the log grows large.
  expect(others.map(({ rule }) => rule)).toEqual(['large-entries']);
  expect(member.memory.comingLog!.bytes).toBeLessThan(600 * MIB);
  expect(member.memory.fullLog!.bytes).toBeGreaterThan(4_000 * MIB);
});

it.each(['compacted-3.4.23', 'compacted-3.7.4'])(
  'warns about Raft log growth if compaction keeps the database below its quota: %s',
  (name) => {
    const member = recordedMember(name);
    expect(member.memory.quota).toBeUndefined();
    const rules = memberAdviceFor(member).map(({ rule }) => rule);
    expect([rules[0], rules.includes('quota')]).toEqual(['log-size', false]);
    expect(member.memory.comingLog).toEqual(member.memory.fullLog);
  },
);

it('scrapeOf reads raised alarms from the metrics, and ignores disarmed alarms', () => {
  const series = 'etcd_debugging_server_alarms{alarm_type="NOSPACE",server_id="c8409cb940bfde5a"}';
  const expected = [{ kind: 'NOSPACE', member: '14429705525564268122' }];
  expect(scrapeOf(`${series} 1`, 0).alarms).toEqual(expected);
  expect(scrapeOf(`${series} 0`, 0).alarms).toEqual([]);
});
