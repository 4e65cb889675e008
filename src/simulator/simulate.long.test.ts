import type { HistoryCheckResult } from './simulate';
import { describeFault, renderColumns, simulate, swarmPlan } from '.';
import { calmOptions, type SimPlan } from './plan/plan';

const calm: SimPlan = {
  seed: 'calm',
  members: 3,
  options: { ...calmOptions, safetyMs: 2_000 },
  faults: [],
  operations: Array.from({ length: 40 }, (_, i) => ({
    atMs: 500 + 30 * i,
    client: i % 3,
    kind: i % 2 === 0 ? 'write' : 'read',
    key: i % 2,
    member: 1 + (i % 3),
  })),
};

describe('a simulation', () => {
  it('of a fault-free cluster serves every operation and converges at once', () => {
    const outcome = simulate(calm);
    expect(outcome.violation).toBeUndefined();
    expect(outcome.verdict).toBe('ok');
    expect(outcome.convergedMs).toBeLessThan(200);
    const outcomes = outcome.history.operations.map((operation) => operation.outcome);
    expect(outcomes.filter((type) => type === 'ok').length).toBeGreaterThanOrEqual(40);
    expect(outcomes).not.toContain('info');
  });

  it('gives the same trace for the same plan, and a different one for another seed', () => {
    const hashes = ['1', '2'].map((seed) => {
      const first = simulate(swarmPlan(seed));
      const second = simulate(swarmPlan(seed));
      expect(second.hash).toBe(first.hash);
      // Compare as strings, because Jest takes seconds to compare histories structurally.
      expect(JSON.stringify(second.history) === JSON.stringify(first.history)).toBe(true);
      expect(second.events).toBe(first.events);
      return first.hash;
    });
    expect(hashes[0]).not.toBe(hashes[1]);
  });

  it('fails the liveness check if the cluster does not converge in time', () => {
    // A healed cluster always converges eventually, so force a failure with a time limit of 0.
    const outcome = simulate({ ...calm, options: { ...calm.options, livenessMs: 0 } });
    expect(outcome.violation).toMatchObject({ invariant: 'liveness' });
    expect(outcome.violation?.details).toContain('0 ms after the healing');
  });

  it('loses no acknowledged writes when all members lose power', () => {
    const outcome = simulate({
      ...calm,
      faults: [{ kind: 'powerLoss', atMs: 1_200, downMs: 300 }],
    });
    expect(outcome.violation).toBeUndefined();
    expect(outcome.marks['all members lost power']).toBe(1);
    expect(outcome.marks['member restarted']).toBe(3);
  });

  it('is inconclusive if a history check cannot decide, and fails if that check fails', () => {
    const rule = { rule: 'fresh', promise: 'Reads are fresh', looked: 9 };
    const undecided = simulate(calm, {
      judge: () => [{ ...rule, verdict: 'unknown', reason: 'too many operations' }],
    });
    expect(undecided).toMatchObject({ verdict: 'undecided', reason: 'too many operations' });
    const failed = simulate(calm, {
      judge: () => [
        { ...rule, verdict: 'fail', violation: { message: 'a stale read', operations: [] } },
      ],
    });
    expect(failed.violation).toMatchObject({
      invariant: 'fresh',
      sentence: 'Reads are fresh',
      details: 'a stale read',
    });
  });

  it('is not made inconclusive by a history check that had nothing to check', () => {
    const noOps = { rule: 'fresh', promise: 'Reads are fresh', looked: 0 } as const;
    const judge = (): readonly HistoryCheckResult[] => [
      { ...noOps, verdict: 'unknown', reason: 'none' },
    ];
    expect(simulate(calm, { judge }).verdict).toBe('ok');
  });

  it('renders its log with one line per event and one column per member', () => {
    const outcome = simulate(calm);
    const [header, legend, first] = renderColumns(outcome.records(), 3, 10).split('\n');
    expect(header).toMatch(/time s.*event.*n1.*n2.*n3.*what/);
    expect(legend).toContain('role term:commit/last applied');
    expect(first).toMatch(/^ +\d+\.\d{6} +\d+ /);
  });

  it('logs votes, disk writes and syncs', () => {
    const outcome = simulate(calm, { recordsMax: 1_000 });
    const text = renderColumns(outcome.records(), 3, 1_000);
    expect(text).toMatch(/n\d -> n\d voteResponse GRANTED term 1 /);
    expect(text).toMatch(/n\d writes term 1, vote for n\d\n/);
    expect(text).toMatch(/n\d writes entry 1 \(last of term 1\)/);
    expect(text).toMatch(/n\d has on disk: term 1, log up to entry 1\n/);
  });

  it("compacts the leader's whole log when catchUpBytes is tiny, and still passes", () => {
    const member = { ...calm.options.member, snapshotEntries: 5, catchUpBytes: 1 };
    const disk = { ...calm.options.disk, segmentBytesMax: 200 };
    const { marks, violation } = simulate({ ...calm, options: { ...calm.options, disk, member } });
    expect(violation).toBeUndefined();
    expect(marks['leader with an empty log']).toBeGreaterThan(0);
    expect(marks['follower with an empty log']).toBeGreaterThan(0);
  });

  it('reports a violation when it exceeds the event limit', () => {
    const outcome = simulate(calm, { eventsMax: 500 });
    expect(outcome).toMatchObject({ verdict: 'violation' });
    expect(outcome.violation).toMatchObject({ invariant: 'boundedWork' });
    expect(outcome.violation!.details).toContain('500 events');
  });
});

it('a fault is described in one line of text', () => {
  const fault = { kind: 'pause', atMs: 10, target: 'leader', forMs: 5 } as const;
  expect(describeFault(fault)).toBe('10 ms: pause the leader for 5 ms');
  const hunt = { kind: 'hunt', atMs: 1, reach: 0, downMs: 2, forMs: 3 } as const;
  expect(describeFault({ ...hunt, moment: 'committed', action: 'handOver' })).toBe(
    "from 1 ms: transfer leadership from a member in state 'committed' to id +1",
  );
  expect(describeFault({ ...hunt, moment: 'torn', action: 'crash' })).toBe(
    "from 1 ms: crash a member in state 'torn', links kept: 0, for 2 ms",
  );
});

describe('simulated fault scenarios', () => {
  it('the cluster survives a partition of new members during a membership change', () => {
    const marks = [
      'seceded at a change',
      'joint configuration',
      'leader removed at the end',
    ] as const;
    const reached = new Set<string>();
    for (let seed = 1; seed <= 12; seed++) {
      const outcome = simulate(swarmPlan(`secession ${seed}`, { profile: 'secession' }));
      expect(outcome.violation).toBeUndefined();
      for (const mark of marks) if (outcome.marks[mark] > 0) reached.add(mark);
    }
    expect([...reached].sort()).toEqual([...marks].sort());
  });

  it.each([
    ['reader', ['asked at a rare moment', 'leader struck as it handed over']],
    ['installer', ['leader struck at a delivered snapshot', 'struck as a snapshot was installed']],
    ['powerCut', ['power lost between two writes', 'conflicting tail replaced']],
    ['succession', ['leader struck with a change proposed', 'leader removed at the end']],
    ['priority', ['leader hears late', 'leader replaced']],
    ['divergence', ['core of logs that differ', 'conflicting tail replaced']],
  ] as const)('plans of the profile %s pass, and reach the states %p', (profile, marks) => {
    const reached = new Set<string>();
    const options = { profile, safetyMs: 5_000, operationsPerSecond: 40 };
    for (let seed = 1; seed <= 12 && (seed <= 3 || reached.size < marks.length); seed++) {
      const outcome = simulate(swarmPlan(`${profile} ${seed}`, options));
      expect(outcome.violation).toBeUndefined();
      for (const mark of marks) if (outcome.marks[mark] > 0) reached.add(mark);
    }
    expect([...reached].sort()).toEqual([...marks].sort());
  });

  it('a follower that is cut off from the leader does not depose it', () => {
    const basePlan = swarmPlan('estranged', { profile: 'uniform', members: 3, faults: [] });
    const member = { ...basePlan.options.member, preVote: true, checkQuorum: true };
    const plan = { ...basePlan, options: { ...basePlan.options, member }, estranged: true };
    const { violation, marks } = simulate(plan);
    expect(violation).toBeUndefined();
    expect(marks['leader and follower estranged']).toBe(1);
  });

  it('a former leader cannot depose the leader that it transferred leadership to', () => {
    const { violation, marks } = simulate({ ...calm, rival: true });
    expect(violation).toBeUndefined();
    expect(marks['rival asks for an election']).toBe(1);
  });

  it('a disk error during startup discards the pages that failed to sync', () => {
    const plan: SimPlan = {
      seed: 'mutant 315',
      members: 5,
      options: { ...calmOptions, safetyMs: 5_000 },
      faults: [
        { kind: 'diskError', atMs: 1_496, target: 'leader', operation: 'sync', downMs: 3_204 },
        { kind: 'kill', atMs: 1_863, target: 'leader', downMs: 1_796 },
      ],
      operations: [],
    };
    const { violation, marks } = simulate(plan);
    expect(violation).toBeUndefined();
    expect(marks['disk failed']).toBe(1);
  });

  it('a member is restarted if a disk fault makes it exit only after healing', () => {
    // Fifty writes fill a log segment. Its deletion fails, and the next append reports the error.
    const operations = Array.from({ length: 50 }, (_, i) => {
      return { atMs: 500 + 5 * i, client: 0, kind: 'write', key: 0, member: 1 } as const;
    });
    const member = { ...calmOptions.member, snapshotEntries: 10, catchUpEntries: 1 };
    const plan: SimPlan = {
      seed: 'late',
      members: 3,
      options: { ...calmOptions, safetyMs: 1_150, valueBytes: 512, member },
      faults: [{ kind: 'diskError', atMs: 690, target: 3, operation: 'remove', downMs: 5_000 }],
      operations,
    };
    const { violation, marks } = simulate(plan);
    expect(violation).toBeUndefined();
    expect(marks['disk failed']).toBe(1);
  });

  it('an overwritten membership change that is still on disk causes no violation', () => {
    // n1 proposed a membership change while partitioned, and the next leader overwrote it.
    const { network, member } = calmOptions;
    const plan: SimPlan = {
      seed: '16061',
      members: 4,
      spares: 2,
      options: {
        ...calmOptions,
        safetyMs: 3_470,
        network: { ...network, duplicatePercent: 10, ordered: false },
        member: { ...member, electionTicks: 5 },
      },
      faults: [
        { kind: 'slowDisk', atMs: 1_761, target: 1, syncMs: 1_000, forMs: 2_109 },
        { kind: 'partition', atMs: 1_814, shape: 'split', group: [1], forMs: 738 },
        { kind: 'membership', atMs: 1_902, change: 'remove', target: 2, asked: 'leader', forMs: 0 },
        { kind: 'membership', atMs: 2_141, change: 'remove', target: 1, asked: 'leader', forMs: 0 },
      ],
      operations: [],
    };
    expect(simulate(plan).violation).toBeUndefined();
  });

  it('the liveness check waits for a member removal delayed by a slow disk', () => {
    const operations = Array.from({ length: 20 }, (_, i) => {
      return { atMs: 600 + 130 * i, client: i % 4, kind: 'write', key: 0, member: 2 } as const;
    });
    const plan: SimPlan = {
      seed: '30943',
      members: 4,
      spares: 2,
      options: {
        ...calmOptions,
        safetyMs: 4_000,
        valueBytes: 2_048,
        disk: { syncUsMin: 200, syncUsMax: 8_000, transactionMs: 600 },
        member: { ...calmOptions.member, electionTicks: 5 },
      },
      faults: [
        {
          kind: 'membership',
          atMs: 3_000,
          change: 'remove',
          target: 'leader',
          asked: 'leader',
          forMs: 0,
        },
      ],
      operations,
    };
    expect(simulate(plan).violation).toBeUndefined();
  });

  it('a member that is removed after healing is not expected to converge', () => {
    const plan: SimPlan = {
      seed: 'four 1',
      members: 4,
      spares: 1,
      options: {
        ...calmOptions,
        safetyMs: 2_500,
        member: { ...calmOptions.member, electionTicks: 5 },
      },
      faults: [
        {
          kind: 'membership',
          atMs: 1_541,
          change: 'remove',
          target: 'next',
          asked: 'leader',
          forMs: 0,
        },
        { kind: 'partition', atMs: 1_541.5, shape: 'split', group: ['leader', 'next'], forMs: 800 },
        { kind: 'crash', atMs: 2_300, target: 3, downMs: 200 },
      ],
      operations: [],
      outsiders: [{ member: 3, link: 'down' }],
    };
    const { violation, marks } = simulate(plan);
    expect(violation).toBeUndefined();
    expect(marks['removed member ended itself']).toBeGreaterThan(0);
  });

  it('votes still in flight when faults are healed cause no liveness violation', () => {
    const delays = [120, 240, 360, 480].map((delayMs, i) => {
      const target = [3, 4, 5, 2][i]!;
      return { kind: 'latency', atMs: 10, target, delayMs, forMs: 8_000 } as const;
    });
    const plan: SimPlan = {
      seed: '83950',
      members: 5,
      options: {
        ...calmOptions,
        safetyMs: 8_000,
        network: { ...calmOptions.network, ordered: false },
        member: { ...calmOptions.member, electionTicks: 5 },
      },
      faults: [
        ...delays,
        { kind: 'latency', atMs: 6_973, target: 'leader', delayMs: 720, forMs: 2_519 },
      ],
      operations: [],
      estranged: true,
    };
    expect(simulate(plan).violation).toBeUndefined();
  });

  it('a random plan keeps the leader down only if the remaining voters are a majority', () => {
    // This seed has four members, and membership changes that may remove two of them.
    const plan = swarmPlan('32733');
    expect(plan.faults.filter(({ kind }) => kind === 'hunt').length).toBeGreaterThan(1);
    expect(plan.outsiders).toEqual([]);
    expect(simulate(plan).violation).toBeUndefined();
  });
});
