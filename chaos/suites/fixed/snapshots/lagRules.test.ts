/** Tests the catch-up predictions and checks for lagging followers. */
import { listedNamesOf } from '../../../../reports/defects/listedDefects';
import { compactedInLog, retainedEntries } from '../../../stage/gauges/logWindow';
import {
  checkAsPredicted,
  predict,
  checkRecovered,
  stepsOf,
  checkFollowerWatches,
  checkLogWindow,
  type LagOutcome,
} from './lagRules';

const window = { entries: 400, snapshotInterval: 200 };

function outcome(overrides: Partial<LagOutcome>): LagOutcome {
  const step = { cause: 'kill', distance: 100, lag: 100 } as const;
  return { ...step, expected: 'log', seen: 'log', recoveredMs: 5, watchErrors: [], ...overrides };
}

const bySnapshot = outcome({ lag: 401, expected: 'snapshot', seen: 'snapshot' });

describe('the predicted catch-up method of a follower', () => {
  it("is a snapshot once the entry after the follower's last one is compacted", () => {
    expect(predict(false, 1_000, [999])).toBe('log');
    expect(predict(false, 1_000, [1_000])).toBe('log');
    expect(predict(false, 1_000, [1_001])).toBe('snapshot');
  });

  it('is undetermined if only one of two possible leaders still has the needed entry', () => {
    expect(predict(false, 1_000, [900, 1_000])).toBe('log');
    expect(predict(false, 1_000, [900, 1_001])).toBe('either');
    expect(predict(false, 1_000, [1_001, 1_200])).toBe('snapshot');
  });

  it('is undetermined if the follower may still receive entries buffered in a socket', () => {
    expect(predict(true, 1_000, [1_000])).toBe('log');
    expect(predict(true, 1_000, [1_001])).toBe('either');
  });

  it('is undetermined when a compacted index is unknown', () => {
    expect(predict(false, 1_000, [900, undefined])).toBe('either');
    expect(predict(false, 1_000, [])).toBe('either');
    expect(predict(false, 1_000, [900, Infinity])).toBe('either');
    expect(predict(false, 1_000, [1_001, Infinity])).toBe('snapshot');
  });
});

describe('the checks of a lagging follower', () => {
  it('pass when catch-up from the log and by snapshot both occurred as predicted', () => {
    expect(checkAsPredicted([outcome({}), bySnapshot]).verdict).toBe('ok');
  });

  it('fail and name the catch-up that did not use the predicted method', () => {
    const result = checkAsPredicted([outcome({ lag: 399, seen: 'snapshot' }), bySnapshot]);
    expect(result).toMatchObject({
      verdict: 'fail',
      reason: '1 of 2 recoveries were not as predicted',
    });
    expect(result.counterexample?.lines[0]).toBe(
      'kill, 399 entries behind: snapshot (expected log), caught up after 5 ms',
    );
  });

  it('are inconclusive unless the logs show catch-up both by log and by snapshot', () => {
    expect(checkAsPredicted([outcome({})])).toMatchObject({
      verdict: 'unknown',
      reason: 'the run tested only catch-up by log',
    });
    expect(checkAsPredicted([outcome({ seen: 'unknown' })])).toMatchObject({
      verdict: 'unknown',
      reason: 'the members do not log how they caught up',
    });
  });

  it('fail if a snapshot was needed for entries that the leader must retain', () => {
    expect(checkLogWindow([outcome({}), bySnapshot], window).verdict).toBe('ok');
    const earlySnapshot = outcome({ lag: 399, seen: 'snapshot', expected: 'snapshot' });
    expect(checkLogWindow([earlySnapshot], window).verdict).toBe('fail');
  });

  it('fail when a watch at the lagging follower missed events', () => {
    const missed = outcome({ watchErrors: ['the watch at m2: 3 of 4 events'] });
    expect(checkFollowerWatches([outcome({}), outcome({ watchErrors: undefined })]).verdict).toBe(
      'ok',
    );
    expect(checkFollowerWatches([outcome({ watchErrors: undefined })]).verdict).toBe('skipped');
    expect(checkFollowerWatches([outcome({}), missed])).toMatchObject({
      verdict: 'fail',
      reason: 'the watch at m2: 3 of 4 events (1 of 2 times)',
    });
  });

  it('fail when a follower does not catch up in time', () => {
    expect(checkRecovered([outcome({})], 1_000).verdict).toBe('ok');
    expect(checkRecovered([outcome({ recoveredMs: undefined })], 1_000).verdict).toBe('fail');
  });

  it('do not let a follower that waited for a write stand for one that never caught up', () => {
    const stuck = outcome({ ...bySnapshot, recoveredMs: undefined });
    const waiting = { ...stuck, hasWaitedForWrite: true };
    const namesOf = (...outcomes: LagOutcome[]) => {
      const finding = checkRecovered(outcomes, 1_000).finding!;
      return [finding.signature, ...listedNamesOf(finding)];
    };
    expect(namesOf(waiting)).toEqual(['catches-up:until-a-write', 'etcd:joining-an-idle-cluster']);
    expect(namesOf({ ...waiting, expected: 'log' })).toEqual(['catches-up:until-a-write']);
    expect(namesOf(waiting, stuck)).toEqual(['catches-up']);
  });
});

test('the lag scenario tests each fault with a short lag and one that needs a snapshot', () => {
  expect(stepsOf(window, true)).toEqual(
    ['partition', 'kill', 'pause'].flatMap((cause) => [
      { cause, distance: 40 },
      { cause, distance: 'forgotten' },
    ]),
  );
  expect(stepsOf(window, false)).toHaveLength(15);
  const large = stepsOf({ entries: 5_000, snapshotInterval: 200 }, true);
  expect(large.filter(({ distance }) => distance === 'forgotten')).toHaveLength(1);
});

describe("parsing etcd's log output", () => {
  it('finds the last compacted index in both log formats', () => {
    const textLine = 'I | etcdserver: compacted raft log at ';
    expect(compactedInLog('')).toBe(0);
    expect(compactedInLog(`${textLine}205\n${textLine}406\n`)).toBe(406);
    const json = '{"level":"info","msg":"compacted Raft logs","compact-index":407}';
    expect(compactedInLog(`${textLine}205\n${json}`)).toBe(407);
  });

  it('finds the number of retained entries, which etcd logs only since 3.6', () => {
    const startLine = (version: string): string =>
      `{"etcd-version":"${version}","snapshot-catchup-entries":5000}`;
    const versions = ['3.5.30', '3.6.1', '3.10.0', '4.0.0'];
    expect(versions.map((version) => retainedEntries(startLine(version)))).toEqual([
      undefined,
      5_000,
      5_000,
      5_000,
    ]);
    expect(retainedEntries(`${startLine('3.6.1')}\nrestarting member a`)).toBeUndefined();
    expect(retainedEntries('{"etcd-version":"3.6.1"}')).toBeUndefined();
    const skipped = '{"msg":"skip compaction since there is an inflight snapshot"}';
    expect(retainedEntries(`${startLine('3.6.1')}\n${skipped}`)).toBeUndefined();
    expect(compactedInLog(startLine('3.6.1'))).toBeUndefined();
  });

  it('finds no compacted index after a restart, until the next compaction', () => {
    const restart =
      'I | etcdserver: restarting member 8e9e05c5 in cluster cdf8 at commit index 7\n';
    const compaction = 'I | etcdserver: compacted raft log at 900\n';
    expect(compactedInLog(compaction + restart)).toBeUndefined();
    expect(compactedInLog(compaction + restart + compaction)).toBe(900);
  });
});
