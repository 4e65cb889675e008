/** Tests fault targeting, nemesis plans, and the effect and healing of faults on a real cluster. */
import fc from 'fast-check';

import { HistoryRecorder } from '../../../src/history';
import { Random } from '../../time/random';
import { etcdProcess } from '../targets/processes/etcdProcess';
import { TargetError, type Member, type RunningCluster } from '../targets/target';
import { describeWithEtcd, quickTimings } from '../../testing';
import { waitFor } from '../../time/wait';
import { resolveAim } from './aim';
import { missingCapabilities, untilAllFollowOneLeader, type Aim, type Fault } from './fault';
import { allFaults, defaultFaults, faults } from './faults';
import { planNemesis, runNemesis } from './nemesis';

const healOptions = { limitMs: 15_000 };

function membersOf(count: number): readonly Member[] {
  return Array.from({ length: count }, (_, i) => {
    return { name: `m${i + 1}`, clientUrl: '', pid: i + 1, state: 'running' };
  });
}

/** A stub cluster that has only members and a leader. */
function stubCluster(count: number, leader: string | undefined): RunningCluster {
  return {
    capabilities: new Set(['leader']),
    members: () => membersOf(count),
    leader: () => Promise.resolve(leader),
  } as unknown as RunningCluster;
}

describe('choosing the target members of a fault', () => {
  it('selects the right number of members, in cluster order', async () => {
    const counts = { random: 1, leader: 1, follower: 1, minority: 2, majority: 3, all: 5 } as const;
    const entries = Object.entries(counts) as [Aim, number][];
    await fc.assert(
      fc.asyncProperty(fc.string(), fc.constantFrom(...entries), async (seed, [aim, count]) => {
        const targets = await resolveAim(aim, stubCluster(5, 'm2'), new Random(seed));
        expect(targets).toHaveLength(count);
        expect([...targets].sort()).toEqual(targets);
        expect(new Set(targets).size).toBe(count);
        if (aim === 'leader') expect(targets).toEqual(['m2']);
        if (aim === 'follower') expect(targets).not.toContain('m2');
      }),
    );
  });

  it('selects the same members for the same seed', async () => {
    const firstTargets = await resolveAim('minority', stubCluster(9, 'm1'), new Random('s'));
    const secondTargets = await resolveAim('minority', stubCluster(9, 'm1'), new Random('s'));
    expect(secondTargets).toEqual(firstTargets);
  });

  it('rejects a member name that does not exist', async () => {
    const resolution = resolveAim({ member: 'm7' }, stubCluster(3, 'm1'), new Random('s'));
    await expect(resolution).rejects.toThrow('there is no member called m7');
  });
});

describe('planNemesis', () => {
  const options = fc.record({
    seed: fc.string(),
    count: fc.integer({ min: 1, max: defaultFaults().length }),
    totalMs: fc.integer({ min: 1, max: 300_000 }),
  });

  it('schedules every fault once before repeating any', () => {
    fc.assert(
      fc.property(options, ({ seed, count, totalMs }) => {
        const chosenFaults = defaultFaults().slice(0, count);
        const plan = planNemesis({ faults: chosenFaults, random: new Random(seed), totalMs });
        expect(plan.length).toBeGreaterThan(0);
        for (let start = 0; start < plan.length; start += count) {
          const round = plan.slice(start, start + count).map(({ fault }) => fault.name);
          expect(new Set(round).size).toBe(round.length);
        }
      }),
    );
  });

  it('fits the time budget and is deterministic for a seed', () => {
    fc.assert(
      fc.property(options, ({ seed, count, totalMs }) => {
        const chosenFaults = defaultFaults().slice(0, count);
        const make = () => planNemesis({ faults: chosenFaults, random: new Random(seed), totalMs });
        const plan = make();
        const usedMs = plan.reduce((sum, { quietMs, holdMs }) => sum + quietMs + holdMs, 0);
        if (plan.length > 1) expect(usedMs).toBeLessThanOrEqual(totalMs);
        const describeStep = ({ quietMs, holdMs, fault }: (typeof plan)[number]) =>
          `${quietMs}/${holdMs}/${fault.name}`;
        expect(make().map(describeStep)).toEqual(plan.map(describeStep));
      }),
    );
  });

  it('returns an empty plan when there are no faults', () => {
    expect(planNemesis({ faults: [], random: new Random('s'), totalMs: 1_000 })).toEqual([]);
  });
});

describe('the built-in faults', () => {
  it('have unique names', () => {
    const names = allFaults().map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
  });

  it('report which required capabilities a target lacks', () => {
    const target = { capabilities: new Set(['kill'] as const) };
    expect(missingCapabilities(faults.kill(), target)).toEqual([]);
    expect(missingCapabilities(faults.partition(), target)).toEqual(['partition']);
  });
});

/** Returns the links that a fault cuts, as `from>to` pairs. */
async function cutsOf(
  fault: Fault,
  count: number,
  targets: readonly string[],
): Promise<Set<string>> {
  const cuts = new Set<string>();
  const cluster = {
    ...stubCluster(count, 'm1'),
    cut: (from: string, to: string) => Promise.resolve(void cuts.add(`${from}>${to}`)),
  } as unknown as RunningCluster;
  await fault.inject(cluster, targets);
  return cuts;
}

describe('partition topologies', () => {
  const counts = fc.integer({ min: 3, max: 9 });

  function peersOf(cuts: ReadonlySet<string>, count: number, name: string): readonly string[] {
    const names = membersOf(count).map((member) => member.name);
    return names.filter((other) => other === name || !cuts.has(`${other}>${name}`));
  }

  it('a ring lets each member reach a different majority', async () => {
    await fc.assert(
      fc.asyncProperty(counts, async (count) => {
        const names = membersOf(count).map(({ name }) => name);
        const cuts = await cutsOf(faults.ring(), count, names);
        const views = names.map((name) => peersOf(cuts, count, name));
        for (const view of views) expect(view.length).toBeGreaterThan(count / 2);
        expect(new Set(views.map((view) => view.join())).size).toBe(count);
      }),
    );
  });

  it('a bridge member reaches everyone, while the two halves are cut apart', async () => {
    await fc.assert(
      fc.asyncProperty(counts, async (count) => {
        const cuts = await cutsOf(faults.bridge(), count, ['m2']);
        expect(peersOf(cuts, count, 'm2')).toHaveLength(count);
        const others = membersOf(count)
          .map(({ name }) => name)
          .filter((name) => name !== 'm2');
        const views = new Set(others.map((name) => peersOf(cuts, count, name).join()));
        expect(views.size).toBe(2);
      }),
    );
  });

  it('isolated members receive messages from no other member', async () => {
    const cuts = await cutsOf(faults.isolate('all'), 3, ['m1', 'm2', 'm3']);
    for (const name of ['m1', 'm2', 'm3']) expect(peersOf(cuts, 3, name)).toEqual([name]);
  });

  it('a partition cuts only the links between its two groups', async () => {
    const cuts = await cutsOf(faults.partition('minority'), 5, ['m1', 'm4']);
    expect(peersOf(cuts, 5, 'm1')).toEqual(['m1', 'm4']);
    expect(peersOf(cuts, 5, 'm2')).toEqual(['m2', 'm3', 'm5']);
  });
});

describe('the nemesis', () => {
  const recorder = () => new HistoryRecorder({ clock: () => 0 });
  const healthyCluster = (overrides: object): RunningCluster =>
    ({
      ...stubCluster(3, 'm1'),
      capabilities: new Set(['leader'] as const),
      status: () => Promise.resolve({ memberId: 1n, leaderId: 1n }),
      ...overrides,
    }) as unknown as RunningCluster;

  it('does not count a fault if the run ends before its target members are chosen', async () => {
    const abort = new AbortController();
    const cluster = healthyCluster({
      leader: () => {
        abort.abort();
        return Promise.resolve('m1');
      },
    });
    const plan = [{ quietMs: 0, fault: faults.kill('leader'), holdMs: 0 }];
    const [random, { signal }] = [new Random('s'), abort];
    const result = await runNemesis({ cluster, plan, recorder: recorder(), random, signal });
    expect(result.counts.size).toBe(0);
    expect(result.notHealed).toEqual([]);
  });

  it('reports no failure if the run was stopped before recovery could be verified', async () => {
    const [abort, patience] = [new AbortController(), new AbortController()];
    const verifyHealed: Fault['verifyHealed'] = (_, __, { signal }) => {
      patience.abort(new Error('enough'));
      return Promise.reject(signal!.reason as Error);
    };
    const noOpSteps = { inject: () => Promise.resolve(), heal: () => Promise.resolve() };
    const fault = { ...faults.kill('random'), ...noOpSteps, verifyHealed };
    const result = await runNemesis({
      cluster: healthyCluster({}),
      plan: [{ quietMs: 0, fault, holdMs: 0 }],
      recorder: recorder(),
      random: new Random('s'),
      signal: abort.signal,
      recoverySignal: patience.signal,
    });
    expect(result).toMatchObject({ notHealed: [], isRecoveryUnverified: true });
    expect([...result.counts.values()]).toEqual([1]);
  });

  it('skips faults that the store does not support, and continues', async () => {
    const throwUnsupported = (): never => {
      throw new TargetError('notCapable', 'the store has no such thing');
    };
    const unsupportedFault = { ...faults.kill('random'), name: 'never', inject: throwUnsupported };
    const noOpSteps = { ...faults.kill('random'), name: 'fine', inject: () => Promise.resolve() };
    const plan = [unsupportedFault, noOpSteps, unsupportedFault].map((fault) => {
      return { quietMs: 0, holdMs: 0, fault: { ...fault, heal: () => Promise.resolve() } };
    });
    const cluster = healthyCluster({});
    const result = await runNemesis({
      cluster,
      plan,
      recorder: recorder(),
      random: new Random('s'),
    });
    expect(Object.fromEntries(result.counts)).toEqual({ fine: 1 });
    expect(Object.fromEntries(result.unsupportedFaults)).toEqual({
      never: 'the store has no such thing',
    });
    expect(result.notHealed).toEqual([]);
  });
});

describeWithEtcd('faults on a cluster of etcd processes', () => {
  let cluster: RunningCluster;
  const names = ['m1', 'm2', 'm3'];

  beforeAll(async () => {
    cluster = await etcdProcess(quickTimings).start();
  });

  afterAll(() => cluster[Symbol.asyncDispose]());

  afterEach(() => untilAllFollowOneLeader(cluster, healOptions));

  async function during(fault: Fault, targets: readonly string[], effect: () => Promise<void>) {
    await fault.inject(cluster, targets);
    try {
      await effect();
    } finally {
      await fault.heal(cluster, targets);
      await fault.verifyHealed(cluster, targets, healOptions);
    }
    for (const name of names) await cluster.status(name, 2_000);
  }

  /** Waits until the members report a leader other than `oldLeader`. */
  async function otherLeader(oldLeader: string): Promise<string> {
    return waitFor(
      async () => {
        const leader = await cluster.leader(200);
        return leader === oldLeader ? undefined : leader;
      },
      { what: `a leader other than ${oldLeader}`, limitMs: 10_000 },
    );
  }

  it('a killed member is down, and restarts with the same member id', async () => {
    const statusBefore = await cluster.status('m1');
    await during(faults.kill('random'), ['m1'], async () => {
      expect(cluster.members()[0]).toMatchObject({ state: 'down', pid: undefined });
      await expect(cluster.status('m1', 500)).rejects.toThrow(/unavailable/);
    });
    expect((await cluster.status('m1')).memberId).toBe(statusBefore.memberId);
    expect(cluster.unexpectedExits()).toEqual([]);
  });

  it('a gracefully stopped member is unavailable until it is restarted', async () => {
    await during(faults.stop('random'), ['m2'], async () => {
      await expect(cluster.status('m2', 500)).rejects.toThrow(/unavailable/);
    });
  });

  it('a paused leader stops responding, is replaced, and follows once resumed', async () => {
    const [leader] = await resolveAim('leader', cluster, new Random('s'));
    await during(faults.pause('leader'), [leader!], async () => {
      await expect(cluster.status(leader!, 200)).rejects.toThrow(/deadline/i);
      await otherLeader(leader!);
    });
    expect(await cluster.leader()).not.toBe(leader);
  });

  it('a partitioned leader still responds to clients but is replaced', async () => {
    const leader = (await cluster.leader())!;
    await during(faults.partition('leader'), [leader], async () => {
      const newLeader = await otherLeader(leader);
      const { raftTerm } = await cluster.status(leader);
      expect((await cluster.status(newLeader)).raftTerm).toBeGreaterThan(raftTerm);
    });
  });

  it('a leader whose outgoing messages are dropped is replaced', async () => {
    const leader = (await cluster.leader())!;
    await during(faults.mute('leader'), [leader], async () => {
      await otherLeader(leader);
    });
  });

  it('the nemesis records each fault phase and leaves the cluster healthy', async () => {
    let time = 0;
    const recorder = new HistoryRecorder({ clock: () => (time += 1) });
    const plan = [
      { quietMs: 0, fault: faults.kill('minority'), holdMs: 50 },
      { quietMs: 0, fault: faults.pause('majority'), holdMs: 50 },
    ];
    const random = new Random('s');
    const result = await runNemesis({ cluster, plan, recorder, random });
    expect(Object.fromEntries(result.counts)).toEqual({ 'kill minority': 1, 'pause majority': 1 });
    expect(result.notHealed).toEqual([]);
    const phases = ['inject', 'injected', 'heal', 'healed'];
    const records = recorder.history().faults;
    expect(records.map(({ phase }) => phase)).toEqual([...phases, ...phases]);
    expect(records.map(({ targets }) => targets.length)).toEqual([1, 1, 1, 1, 2, 2, 2, 2]);
  });

  it('the nemesis heals an active fault when it is aborted', async () => {
    const recorder = new HistoryRecorder({ clock: () => 0 });
    const plan = [
      { quietMs: 0, fault: faults.kill('majority'), holdMs: 60_000 },
      { quietMs: 60_000, fault: faults.kill('all'), holdMs: 60_000 },
    ];
    const abort = new AbortController();
    const random = new Random('s');
    const nemesisRun = runNemesis({ cluster, plan, recorder, random, signal: abort.signal });
    await waitFor(
      () => (recorder.history().faults.at(-1)?.phase === 'injected' ? true : undefined),
      { what: 'the fault to be injected', limitMs: 10_000 },
    );
    abort.abort();
    expect((await nemesisRun).notHealed).toEqual([]);
    expect(cluster.members().every(({ state }) => state === 'running')).toBe(true);
    expect(recorder.history().faults.at(-1)?.phase).toBe('healed');
  });
});
