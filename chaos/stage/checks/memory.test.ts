import { etcdWindow, type MemorySample } from '../../../models/memory';
import { checkMemberMemory, logCause, type MemberMemoryGrowth } from './memory';
import { diagnose } from '../../../reports';
import { lossyStoreFailures, reportWith } from '../../../reports/verdict/testing';
import { findingMarkup } from '../../../reports/write/html/findingDetails';
import { renderDiagnosis } from '../../../reports/write/screen';
import { loggedLimits } from '../gauges/logWindow';
import { MIB } from '../../../src/base/helpers/sizes';

const ENTRY_BYTES = 128 * 1024;

/** Checks a member whose memory grows with the bytes written, up to a plateau. */
function checkCurve(writtenMiB: number, perByte: number, plateauMiB: number, overrides = {}) {
  const curve = Array.from({ length: writtenMiB / 8 }, (_, i): MemorySample => {
    const writtenBytes = (i + 1) * 8 * MIB;
    const anonBytes = 40 * MIB + Math.min(writtenBytes * perByte, plateauMiB * MIB);
    return { writtenBytes, anonBytes: anonBytes + (i % 3) * MIB };
  });
  const member: MemberMemoryGrowth = {
    name: 'm1',
    curve,
    entryBytes: ENTRY_BYTES,
    warmUpBytes: 96 * MIB,
    levelMaxBytes: 1024 * MIB,
    peakBytes: Math.max(...curve.map(({ anonBytes }) => anonBytes)),
    ...overrides,
  };
  return checkMemberMemory(member);
}

test('the memory check reports that etcd retains a fixed number of log entries of any size', () => {
  const { verdict, reason } = checkCurve(384, 1.86, Infinity, { window: etcdWindow('3.7.4') });
  expect(verdict).toBe('fail');
  const [retained, cost] = reason!.split(/: |; /);
  expect(retained).toBe('keeps the newest 5,000 to 5,100 entries in memory, whatever their size');
  expect(cost).toMatch(/^7\d\d MiB after 3,072 of 128 KiB, about 1466 MiB once the log is full$/);
});

test("the memory check is inconclusive until etcd's bounded in-memory log has filled up", () => {
  const smallEntries = { window: etcdWindow('3.5.16', 5_000), entryBytes: 30 * 1024 };
  expect(checkCurve(384, 1.86, 540, smallEntries).verdict).toBe('unknown');
  expect(checkCurve(768, 1.86, 540, smallEntries).verdict).toBe('ok');
});

test('the number of log entries that etcd before 3.6 retains depends on --snapshot-count', () => {
  expect(etcdWindow('3.5.16')).toEqual({ least: 5_000, most: 105_000 });
  expect(etcdWindow('3.5.16', 10_000)).toEqual({ least: 5_000, most: 15_000 });
  expect(etcdWindow('3.6.0', 10_000)).toEqual({ least: 5_000, most: 5_100 });
});

test('the memory check fails if etcd uses more memory than its retained log entries need', () => {
  const { verdict, reason } = checkCurve(1_280, 3, Infinity, { window: etcdWindow('3.7.4') });
  expect(verdict).toBe('fail');
  expect(reason).toMatch(/^3\.0\d\d bytes of memory per byte written/);
});

test('the memory check is inconclusive while memory grows but may still stay below the cap', () => {
  const { verdict, reason } = checkCurve(384, 1.5, 700);
  expect(verdict).toBe('unknown');
  expect(reason).toMatch(/^memory still grew after 384 MiB, but may stay below the cap: /);
  expect(checkCurve(1_280, 1.5, 300).verdict).toBe('ok');
  expect(checkCurve(1_280, 1.5, Infinity).verdict).toBe('fail');
});

describe("the finding about etcd's Raft log", () => {
  const window = etcdWindow('3.7.5');
  const result = checkCurve(384, 1.86, Infinity, { window });

  it('has the figure and the cause in its title, but not in its names', () => {
    const other = { ...checkCurve(512, 1.9, Infinity, { window }), id: 'bounded-memory-m2' };
    const title =
      "A member used 756 MiB after 384 MiB of writes, because etcd's Raft log is " +
      'bounded in entries, not bytes';
    expect(diagnose(reportWith(result, other))).toMatchObject([
      { title, key: 'memory', signature: 'memory' },
    ]);
  });

  it('links to the issue and the remedy, even in a list of findings', () => {
    const { issueUrl, remedyUrl } = result.finding!.explanation!;
    const screen = renderDiagnosis(reportWith(result, ...lossyStoreFailures), { colours: false });
    const { markup } = findingMarkup(diagnose(reportWith(result))[0]!);
    for (const url of [issueUrl, remedyUrl]) {
      expect(screen).toContain(url);
      expect(markup).toContain(`href="${url}"`);
    }
  });

  it.each([
    ['the store is not etcd', undefined, 3_072, 756],
    ['the member is far larger than its log', window, 3_072, 2_000],
    ['the member is too small to hold that log', window, 3_072, 300],
    ['hardly anything was written', window, 10, 90],
    ['etcd keeps few entries', etcdWindow('3.7.5', 100, 100), 3_072, 756],
  ])('is not given if %s', (_, known, entries, peakMiB) => {
    expect(
      logCause(known, { entries, entryBytes: ENTRY_BYTES, peakBytes: peakMiB * MIB }),
    ).toBeUndefined();
  });

  it('uses the limits that etcd has logged', () => {
    const line = '{"snapshot-count":200,"snapshot-catchup-entries":100}';
    expect(loggedLimits(line)).toEqual({ snapshotCount: 200, catchUpEntries: 100 });
    expect(loggedLimits('I | etcdserver: snapshot count = 200')).toEqual({ snapshotCount: 200 });
    expect(loggedLimits(undefined)).toEqual({});
  });
});
