/** Tests how `runSituations` runs short tests and reports their outcomes, on stub clusters. */
import { once } from 'node:events';

import { findingKinds, findingOf } from '../../../models';
import { diagnose } from '../../../reports';
import { noVerdict, pass, suspiciousVerdict, unconfirmedVerdict, violation } from '../../stage';
import { Unsupported } from '../../stage/errors';
import type { TestVerdict } from '../../stage/verdict';
import { hangInScript } from '../../stage/hangs';
import { stubCluster, stubStatus } from '../../stage/testing';
import type { UnexpectedExit } from '../../cluster/targets/target';
import { pause } from '../../time/wait';
import type { SituationsOptions } from './runSituations';
import type { Situation } from './situation';
import { runAll, runToDeadline, situation, stubTarget } from './testing/stubSituations';

// No server listens behind the stubs, which must not count as a hang.
jest.mock('../../stage/hangs', () => ({ hangInScript: jest.fn() }));

const exit: UnexpectedExit = {
  member: 'm1',
  exitCode: 2,
  signal: null,
  logTail: 'panic: it broke\n',
};

const staleFinding = findingOf(findingKinds.stale, { observed: 'a' });

const failing = situation((stage) => {
  stage.note('get "a"');
  return Promise.resolve(violation('nothing', '"1"'));
});

it.each([
  ['fail', { ...violation('a', 'b'), findings: [{ finding: staleFinding, lines: [] }] }],
  ['unknown', unconfirmedVerdict('a')],
])('a failure that a plan showed before the deadline gives %s', async (verdict, judgement) => {
  const { results } = await runToDeadline((reach) => [
    situation(async ({ options: { signal } }) => {
      reach();
      await once(signal!, 'abort');
      return judgement;
    }),
  ]);
  expect(results).toMatchObject([{ id: 'situations/one', verdict }]);
});

it.each([
  ['always', ['A', 'A'], { A: 'restart' }],
  ['now and then', ['A', '', '', 'A'], { A: 'restart' }],
  ['once', ['A', '', '', '', '', ''], { A: undefined }],
  ['once, and then in another way', ['A', ...'BBBBB'], { A: undefined, B: 'restart' }],
])('a basic test that fails %s leads only with what recurs', async (_, titles, expected) => {
  const queue = [...titles];
  const run = (): Promise<TestVerdict> => {
    const title = queue.shift()!;
    const findings = [{ finding: { ...staleFinding, title, breaks: 'restart' }, lines: [] }];
    return Promise.resolve(title ? { ...violation('a', 'b'), findings } : pass({ keys: 1 }));
  };
  const results = await runAll([situation(run, { tags: ['basic'] })]);
  expect(results.map(({ finding }) => [finding!.title, finding!.breaks])).toEqual(
    Object.entries(expected),
  );
  expect(results[0]!.evidence.counts).toMatchObject({ played: titles.length });
});

describe('a scripted test', () => {
  it('runs five times if it passes, and closes every cluster', async () => {
    let ended = 0;
    const passing = situation(() => Promise.resolve(pass({ events: 3 })));
    const [result] = await runAll([passing], { onDispose: () => (ended += 1) });
    expect(result).toMatchObject({ id: 'situations/one', verdict: 'ok' });
    expect(result!.evidence.counts).toEqual({ played: 5, events: 3 });
    expect(ended).toBe(5);
  });

  it('runs only once if it measures time or memory', async () => {
    const script = () => Promise.resolve(pass({ things: 1 }));
    const [measured] = await runAll([situation(script, { tags: ['measured'] })]);
    expect(measured!.evidence.counts).toEqual({ things: 1 });
  });

  it('runs twice if it fails, and reports its trace', async () => {
    const [result] = await runAll([failing]);
    expect(result).toMatchObject({ verdict: 'fail', reason: 'nothing; expected: "1"' });
    expect(result!.evidence.counts).toEqual({ played: 2, failed: 2 });
    const lines = [
      expect.stringMatching(/ s +get "a"$/) as string,
      'actual:   nothing',
      'expected: "1"',
    ];
    expect(result!.counterexample!.lines).toEqual(lines);
  });

  it('fails even if it passes when it is rerun', async () => {
    const verdicts: TestVerdict[] = [violation('a', 'b'), pass({ things: 1 })];
    const [result] = await runAll([situation(() => Promise.resolve(verdicts.shift()!))]);
    expect(result!.verdict).toBe('fail');
    expect(result!.evidence.counts).toEqual({ played: 2, failed: 1 });
  });

  it('fails when a member crashes, even if the test function itself passed', async () => {
    const passing = situation(() => Promise.resolve(pass({ things: 1 })));
    const [result] = await runAll([passing], { exits: [exit] });
    expect(result).toMatchObject({
      verdict: 'fail',
      reason: 'm1 crashed (exit code 2): panic: it broke',
    });
    expect(result!.counterexample!.lines).toContain('panic: it broke');
  });

  it('is skipped when the store does not implement a request', async () => {
    const script = () => Promise.reject(new Unsupported('compact: unimplemented'));
    const [result] = await runAll([situation(script)]);
    expect(result).toMatchObject({
      verdict: 'skipped',
      reason: 'skipped, because compact: unimplemented',
    });
  });

  it('is skipped when the target lacks a required capability', async () => {
    const script = () => Promise.resolve(pass({ things: 1 }));
    const [result] = await runAll([situation(script, { needs: ['disk'] })]);
    expect(result).toMatchObject({ verdict: 'skipped' });
    expect(result!.reason).toContain('disk');
  });

  it('is inconclusive instead of skipped if the user has named it', async () => {
    const script = () => Promise.resolve(pass({ things: 1 }));
    const [result] = await runAll([situation(script, { needs: ['disk'] })], {}, { areNamed: true });
    expect(result).toMatchObject({ verdict: 'unknown' });
    expect(result!.reason).toContain('disk');
  });

  it('is inconclusive when it throws, or when its members do not start', async () => {
    const [thrown] = await runAll([situation(() => Promise.reject(new Error('too slow')))]);
    expect(thrown).toMatchObject({ verdict: 'unknown', reason: 'too slow' });
    const startError = 'waited 30000 ms\n--- m1: a long log';
    const [unstarted] = await runAll([failing], { startError });
    expect(unstarted).toMatchObject({ verdict: 'unknown', reason: 'waited 30000 ms' });
  });
});

/** Returns a test whose first runs give these verdicts, and whose later runs pass. */
function stubTest(...verdicts: TestVerdict[]): Situation {
  return situation(() => Promise.resolve(verdicts.shift() ?? pass({ things: 1 })));
}

describe('the finding for a failed test', () => {
  it("has the test's title and category, and blames no request by default", async () => {
    const [result] = await runAll([failing]);
    expect(result!.finding).toEqual({
      kind: 'one',
      signature: 'one',
      title: 'It failed',
      category: 'events',
      trigger: 'client',
      observed: 'nothing; expected: "1"',
      actual: 'nothing',
      expected: '"1"',
    });
  });

  it('names the request that the test blamed, not the last request', async () => {
    const blamingTest = situation(async ({ client }) => {
      const step = await client.memberList();
      await client.range({ key: 'innocent' });
      return violation('no member', 'm1', { step });
    });
    const [result] = await runAll([blamingTest]);
    expect(result!.finding!.step).toMatchObject({ member: 'm1' });
    expect(result!.reason).toMatch(/^Cluster.MemberList.* -> no member; expected: m1$/);
    const marked = result!.counterexample!.lines.filter((line) => line.includes('<--'));
    expect(marked).toEqual([expect.stringContaining('MemberList')]);
  });

  it('is one shared finding for all tests in which the store ignored a compaction', async () => {
    const ignored = violation('ok', 'an error', { kind: findingKinds.compactionIgnored });
    const properties = await runAll([stubTest(ignored), { ...stubTest(ignored), name: 'two' }]);
    expect(diagnose({ properties }).map(({ signature }) => signature)).toEqual([
      'compactionIgnored',
    ]);
  });
});

describe('a member crash during a test', () => {
  it('is one finding for all tests with the same panic', async () => {
    const properties = await runAll([stubTest(), { ...stubTest(), name: 'two' }], {
      exits: [exit],
    });
    expect(diagnose({ properties })).toHaveLength(1);
  });

  it('explains missing events in the same run, but divergence is reported separately', async () => {
    const kindsOf = async (item: Situation) => {
      const properties = await runAll([item], { exits: [exit] });
      return diagnose({ properties }).map(({ finding }) => finding.kind);
    };
    expect(await kindsOf(failing)).toEqual(['crash']);
    const diverged = violation('a', 'b', { kind: findingKinds.diverged });
    expect(await kindsOf(stubTest(diverged))).toEqual(['diverged', 'crash']);
  });

  it('does not hide the failure of a rerun in which no member crashed', async () => {
    const exits = [exit];
    const properties = await runAll([failing], { exits, onDispose: () => exits.pop() });
    expect(properties.map(({ id }) => id)).toEqual(['situations/one', 'situations/one-2']);
    expect(diagnose({ properties }).map(({ finding }) => finding.kind)).toEqual(['crash', 'one']);
  });
});

describe('inconclusive runs of a repeated test', () => {
  const [ok, timeout] = [pass({ things: 1 }), noVerdict('timed out')];

  it('are counted, but do not prevent a pass when they are rare', async () => {
    const [result] = await runAll([stubTest(timeout, ok, timeout)]);
    expect(result).toMatchObject({ verdict: 'ok' });
    expect(result!.evidence.counts).toEqual({ played: 5, inconclusive: 2, things: 1 });
  });

  it('make the result inconclusive when they are the majority', async () => {
    const [result] = await runAll([stubTest(ok, timeout, timeout, timeout)]);
    expect(result).toMatchObject({ verdict: 'unknown', reason: 'in 3 of 5 runs: timed out' });
  });

  it('make the result inconclusive if any of them observed a possible violation', async () => {
    const [result] = await runAll([stubTest(ok, suspiciousVerdict('m2 is behind'))]);
    expect(result).toMatchObject({ verdict: 'unknown', reason: 'in 1 of 5 runs: m2 is behind' });
  });
});

it('runSituations stops when the store fails to start several times in a row', async () => {
  const many = Array.from({ length: 50 }, (_, i) => ({ ...failing, name: `s${i}` }));
  const results = await runAll(many, { startError: 'no leader' });
  expect(results.length).toBeLessThan(40);
  expect(results.at(-1)!.reason).toMatch(/could not be started \d+ times in a row: .*s49$/);
});

it('a hang without a fault is one finding, and soon ends the situations', async () => {
  const hang = violation('silence', 'a response', { kind: findingKinds.hang, isShared: true });
  jest.mocked(hangInScript).mockResolvedValue(hang);
  const timesOut = situation(() => Promise.reject(new Error('timeout')));
  const many = Array.from({ length: 50 }, (_, i) => ({ ...timesOut, name: `s${i}` }));
  const properties = await runAll(many).finally(() => jest.mocked(hangInScript).mockReset());
  expect(diagnose({ properties }).map(({ signature }) => signature)).toEqual(['hang']);
  expect(properties.at(-1)!.reason).toMatch(/the store hangs even without a fault: .*s49$/);
});

it('a failure is inconclusive if a watch was disconnected from a healthy member', async () => {
  // No server listens at the URL, so the member's health is mocked too.
  const script: Situation['run'] = async (stage) => {
    jest.spyOn(stage.client, 'healthy').mockResolvedValue(isHealthy);
    await new Promise<void>((ended) => {
      stage.watch({ onResponse: () => undefined, onEnd: () => ended() }).create({ key: 'a' });
    });
    return violation('2 events', '3 events');
  };
  let isHealthy = true;
  const [result] = await runAll([situation(script)]);
  expect(result).toMatchObject({ verdict: 'unknown' });
  expect(result!.reason).toMatch(
    /^2 events; expected: 3 events; but the connection of a watch at m1 /,
  );
  isHealthy = false;
  expect((await runAll([situation(script)]))[0]!.verdict).toBe('fail');
});

describe('tests that do not fit the time budget', () => {
  const script = () => Promise.resolve(pass({ things: 1 }));
  const longTest = situation(script, { name: 'long', seconds: 1_000 });
  const unsupported = situation(script, { name: 'impossible', seconds: 1_000, needs: ['disk'] });

  it('are reported in a single result that lists their names', async () => {
    const results = await runAll([longTest, situation(script)]);
    expect(results.map(({ id }) => id)).toEqual(['situations/one', 'situations/left-out']);
    expect(results[1]!.reason).toContain('long');
  });

  it('prevent a pass if the user has named them', async () => {
    const results = await runAll([longTest, situation(script)], {}, { areNamed: true });
    expect(results.map(({ verdict }) => verdict)).toEqual(['unknown', 'ok']);
  });

  it('are named in a note, unless the store does not support them', async () => {
    const { notes } = await runToDeadline(() => [situation(script), longTest, unsupported]);
    expect(notes).toEqual([expect.stringMatching(/^Did not run long, /)]);
  });

  it('include a test that returned a failure only because the deadline stopped it', async () => {
    const { results } = await runToDeadline((reach) => [
      situation(({ signal }) => {
        reach();
        return pause(60_000, signal).then(() => violation('no event', 'an event'));
      }),
    ]);
    expect(results.map(({ id }) => id)).toEqual(['situations/left-out']);
  });

  it('include a test that only sends requests, and so never notices the deadline', async () => {
    jest.useFakeTimers();
    const running = runToDeadline((reach) => [
      situation(async (stage) => {
        reach();
        while (!stage.isClosed) await pause(200);
        throw new Error('the client is closed');
      }),
    ]);
    const advancing = jest.advanceTimersByTimeAsync(20_000).then(() => jest.useRealTimers());
    const [{ results }] = await Promise.all([running, advancing]);
    expect(results.map(({ id }) => id)).toEqual(['situations/left-out']);
  });

  it.each([
    ['include', 'saw nothing', () => noVerdict('busy'), 'situations/left-out'],
    ['exclude', 'saw a timeout', () => unconfirmedVerdict('no event'), 'situations/one'],
    ['exclude', 'met a bug of ours', () => Promise.reject(new TypeError('a')), 'situations/one'],
  ])('%s a compared test that %s, and had no time for a retry', async (_, __, script, id) => {
    const earlier = { plans: [], otherBuild: {} as never };
    const tests = (reach: () => void) => [situation(() => (reach(), Promise.resolve(script())))];
    const { results } = await runToDeadline(tests, {}, { earlier });
    expect(results.map((result) => result.id)).toEqual([id]);
  });

  it('exclude a test that had failed in time, but was still closing its cluster', async () => {
    let reachDeadline!: () => void;
    const stub = { onDispose: () => (reachDeadline(), pause(500)) };
    const { results } = await runToDeadline((reach) => ((reachDeadline = reach), [failing]), stub);
    expect(results.map(({ verdict }) => verdict)).toEqual(['fail']);
  });

  it('make a generated test inconclusive, since a script cannot replace it', async () => {
    const { results } = await runToDeadline((reach) => {
      reach();
      return [situation(script, { tags: ['search'] })];
    });
    expect(results).toMatchObject([{ id: 'situations/one', verdict: 'unknown' }]);
  });
});

describe('a run without a time budget', () => {
  const runWhole = (tests: readonly Situation[], overrides: Partial<SituationsOptions> = {}) =>
    runAll(tests, {}, { seconds: undefined, ...overrides });
  const [ok, timeout] = [pass({ things: 1 }), noVerdict('timed out')];

  it('runs every test once, except those that need minutes', async () => {
    const tests = [100, 1, 330].map((seconds) => ({ ...stubTest(), name: `s${seconds}`, seconds }));
    const results = await runWhole(tests);
    expect(results.map(({ id, evidence }) => [id, evidence.counts])).toEqual([
      ['situations/s100', { things: 1 }],
      ['situations/s1', { things: 1 }],
      ['situations/left-out', undefined],
    ]);
  });

  it('repeats a test that failed, was inconclusive, or declares that it races', async () => {
    const countsOf = async (test: Situation) => (await runWhole([test]))[0]!.evidence.counts;
    expect(await countsOf(failing)).toEqual({ played: 2, failed: 2 });
    expect(await countsOf(stubTest(timeout, timeout))).toMatchObject({ played: 3, things: 1 });
    expect(await countsOf({ ...stubTest(), runs: 3 })).toEqual({ played: 3, things: 1 });
    const late = { ...stubTest(ok, ok, violation('a', 'b')), runs: 3 };
    expect(await countsOf(late)).toEqual({ played: 4, failed: 1 });
  });

  it('runs a test equally often, whether or not it finds a known bug of this store', async () => {
    const description = { target: 'etcd', how: 'in this test', memberCount: 1 };
    const status = () => Promise.resolve({ ...stubStatus, version: '3.4.23' });
    const makeCluster = () =>
      Promise.resolve(stubCluster('http://127.0.0.1:1', { description, status }));
    const tests = [stubTest(), failing].flatMap((test, i) =>
      [['progress-while-behind', 'watch-from-minus-one'][i]!, `new-${i}`].map((name) => ({
        ...test,
        name,
      })),
    );
    const results = await runWhole(tests, { makeCluster });
    expect(results.map(({ evidence }) => evidence.counts!['played'] ?? 1)).toEqual([1, 1, 2, 2]);
  });

  it('goes on if only the cluster of the first test cannot start', async () => {
    const first = { ...stubTest(), name: 'tls', tags: ['measured'], clusterOptions: { tls: true } };
    const results = await runWhole([first as Situation, stubTest()], {
      makeCluster: (_, { tls }) => Promise.resolve(stubTarget(tls ? { startError: 'no TLS' } : {})),
    });
    expect(results.map(({ verdict }) => verdict)).toEqual(['unknown', 'ok']);
  });
});

it('a member whose port was taken makes its test inconclusive, and is not a crash', async () => {
  const logTail = 'listen tcp 127.0.0.1:12001: bind: address already in use\n';
  const results = await runAll([failing], { exits: [{ ...exit, logTail }] });
  const reason = expect.stringContaining('another program took a port of m1') as string;
  expect(results).toMatchObject([{ verdict: 'unknown', reason }]);
});
