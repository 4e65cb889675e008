import { fleetPage } from './page';
import { atomFeed } from './feed';
import { markKnownGroups } from './knownGroups';
import type { JobRecord } from './record';
import { isRed, summarizeFleet, type WorkerState } from './summary';

function recordOf(minute: number, overrides: Partial<JobRecord> = {}): JobRecord {
  return {
    job: `b1/seeds/${minute}`,
    build: 'b1',
    kind: 'seeds',
    target: 'simulator',
    verdict: 'passed',
    worker: 'm-1',
    host: 'm',
    seconds: 300,
    at: new Date(Date.UTC(2030, 0, 1, 0, minute)).toISOString(),
    ...overrides,
  };
}

const canary = (minute: number, overrides: Partial<JobRecord> = {}): JobRecord =>
  recordOf(minute, { job: `b1/canary/${minute}`, kind: 'canary', ...overrides });

const now = new Date(Date.UTC(2030, 0, 9));
const stateOf = (...records: JobRecord[]) => summarizeFleet(records, [], now).canary.state;

describe("the fleet's self-test, a planted bug that each worker must find", () => {
  it('marks the fleet as failing if any machine misses the bug', () => {
    const missed = canary(1, { verdict: 'failed', host: 'blind' });
    const summary = summarizeFleet([missed, canary(2)], [], now);
    expect(summary.canary).toMatchObject({ state: 'missed', host: 'blind' });
    expect(isRed(summary)).toBe(true);
    expect(summary.failures).toEqual([]);
    expect(atomFeed(summary)).toContain('Self-test bug (canary) missed');
  });

  it('passes again once the machine that missed the bug finds it', () => {
    expect(stateOf(canary(1, { verdict: 'failed' }), canary(61))).toBe('caught');
  });

  it('is overdue if other jobs keep finishing without it, but not if all work stops', () => {
    expect(stateOf(canary(0), recordOf(89))).toBe('caught');
    expect(stateOf(canary(0), recordOf(91))).toBe('late');
    expect(stateOf(recordOf(0))).toBe('none');
    expect(stateOf(recordOf(0), canary(60, { verdict: 'unknown' }), recordOf(91))).toBe('late');
  });
});

const failure = {
  promise: 'electionSafety',
  title: 'One leader a term.',
  traits: ['crash'],
  times: 3,
  seed: '7',
  repeat: 'crucible simulate --seed 7',
};

it('the summary does not count reruns and bisections as further failures', () => {
  const { failures, seeds, jobs } = summarizeFleet(
    [
      recordOf(1, { verdict: 'failed', seeds: 10, failures: [failure] }),
      recordOf(2, { isAgain: true, host: 'n', verdict: 'failed', seeds: 1, failures: [failure] }),
      recordOf(3, { kind: 'bisect', verdict: 'failed', failures: [{ ...failure, since: 'b0' }] }),
    ],
    ...([[], now] as const),
  );
  expect({ seeds, jobs }).toEqual({ seeds: 10, jobs: { passed: 0, failed: 1, unknown: 0 } });
  expect(failures).toMatchObject([{ times: 3, since: 'b0', isSearched: true, hosts: ['m', 'n'] }]);
});

it('the summary merges failures of one check that were bisected to the same build', () => {
  const occurrences = ['crash', 'partition'].map((trait, at) => ({
    ...failure,
    traits: [trait],
    at,
  }));
  const originals = occurrences.map(({ at, ...rest }) =>
    recordOf(at, { verdict: 'failed', seeds: 10, failures: [rest] }),
  );
  const bisectedTo = (since: string) =>
    occurrences.map(({ at, ...rest }) =>
      recordOf(5 + at, { kind: 'bisect', verdict: 'failed', failures: [{ ...rest, since }] }),
    );
  const countOf = (...records: JobRecord[]) => summarizeFleet(records, [], now).failures.length;
  expect(countOf(...originals)).toBe(2);
  expect(countOf(...originals, ...bisectedTo('b0'))).toBe(1);
  expect(countOf(...originals, ...bisectedTo('b0?'))).toBe(2);
  expect(countOf(...originals, bisectedTo('b0')[0]!, bisectedTo('b1')[1]!)).toBe(2);
});

it('a failure in known.yaml is listed but does not fail the fleet until it expires', () => {
  const summary = summarizeFleet(
    [recordOf(1, { verdict: 'failed', failures: [failure] })],
    [],
    now,
  );
  const known = [{ promise: 'electionSafety', reason: 'being fixed', until: '2030-01-31' }];
  const withKnown = { ...summary, failures: markKnownGroups(summary.failures, known, summary.at) };
  expect(isRed(summary)).toBe(true);
  expect(isRed(withKnown)).toBe(false);
  expect(fleetPage(withKnown)).toContain('being fixed, until 2030-01-31');
  const afterExpiry = markKnownGroups(summary.failures, known, '2030-02-01T00:00:00.000Z');
  expect(isRed({ ...summary, failures: afterExpiry })).toBe(true);
});

describe('a worker that died', () => {
  const workerState = (host: string, startedHour: number, minute: number): WorkerState => {
    const at = (hour: number, minutes: number): string =>
      new Date(Date.UTC(2030, 0, 8, hour, minutes)).toISOString();
    const startedAt = at(startedHour, 0);
    return { worker: `${host}-${startedHour}`, host, build: 'b1', startedAt, at: at(12, minute) };
  };
  const noon = new Date(Date.UTC(2030, 0, 8, 12, 9));
  const isRedWith = (...workers: WorkerState[]) => isRed(summarizeFleet([], workers, noon));

  it('marks the fleet as failing, with the reason on the status page', () => {
    expect(isRedWith(workerState('m', 1, 8))).toBe(false);
    expect(isRedWith(workerState('m', 1, 0), workerState('n', 1, 8))).toBe(true);
    const page = fleetPage(summarizeFleet([], [workerState('m', 1, 0)], noon));
    expect(page).toContain('1 worker silent, no canary yet');
  });

  it('is ignored once a newer worker has started on its machine', () => {
    expect(isRedWith(workerState('m', 1, 0), workerState('m', 2, 8))).toBe(false);
    expect(isRedWith(workerState('m', 2, 0), workerState('m', 1, 8))).toBe(true);
  });
});

describe("the failure list on the fleet's status page", () => {
  const run = { ...failure, times: 1, traits: ['kill all', 'lag'] };
  const onCluster = { kind: 'verify', target: 'etcd 3.6.1', verdict: 'failed' } as const;
  const pageOf = (...records: JobRecord[]) => fleetPage(summarizeFleet(records, [], now));

  it('says "needs <fault>" only for a shrunk simulation, not for a real cluster', () => {
    expect(pageOf(recordOf(1, { verdict: 'failed', failures: [failure] }))).toContain(
      'needs crash; seen',
    );
    const page = pageOf(recordOf(1, { ...onCluster, failures: [run] }));
    expect(page).toContain('in a run with kill all, lag; seen');
    expect(page).not.toContain('needs kill');
  });

  it('shows how often a failure was reproduced in a rerun', () => {
    const first = recordOf(1, { ...onCluster, failures: [run] });
    const rerun = recordOf(2, { ...onCluster, isAgain: true, failures: [run] });
    expect(summarizeFleet([first], [], now).failures).toMatchObject([{ times: 1, repeated: 0 }]);
    expect(summarizeFleet([first, rerun], [], now).failures).toMatchObject([
      { times: 1, repeated: 1 },
    ]);
    expect(pageOf(first)).not.toContain('repeated');
    expect(pageOf(first, rerun)).toContain('1 when repeated');
  });
});
