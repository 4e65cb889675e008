/** Tests the `withCluster` lifecycle. Members only run `sleep`; clients use an in-process store. */
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import * as fileGate from '../cluster/targets/fileCalls/fileGate';
import { commandLine } from '../cluster/targets/processes/processTable';
import { ILLEGAL, register, type Model } from '../../models';
import {
  faults,
  makeFault,
  Refused,
  withCluster,
  type ClusterOptions,
  type Fault,
  type OwnWorkload,
  type TestClients,
  type TestCluster,
} from '.';

let out: string;
let pids: readonly number[];
const skip = jest.fn();

beforeEach(() => {
  out = mkdtempSync(join(tmpdir(), 'crucible-life-'));
  pids = [];
  skip.mockClear();
});

afterEach(() => {
  jest.restoreAllMocks();
  rmSync(out, { recursive: true });
  expect(pids.filter((pid) => commandLine(pid)?.includes('sleep'))).toEqual([]);
});

/** Runs a test with a Vitest-like context. Returns its failure message, or undefined on a pass. */
function runTest(
  body: (cluster: TestCluster) => unknown,
  options: ClusterOptions = {},
  context = {},
) {
  const store = { command: () => ['sleep', 1_000], ready: () => true, seed: 7, out, ...options };
  const test = withCluster(store, (cluster) => {
    pids = cluster.control.members().map(({ pid }) => pid!);
    return body(cluster);
  });
  return test({ skip, ...context }).catch(({ message }: Error) => message);
}

describe('withCluster', () => {
  it('keeps member ports across a restart and leaves no files after a passing test', async () => {
    const failure = await runTest(async (cluster) => {
      const membersBefore = cluster.members;
      const isDown = (): boolean => cluster.members[1]!.state === 'down';
      expect(await cluster.during(faults.kill({ member: 'm2' }), isDown)).toBe(true);
      expect(cluster.members).toEqual(membersBefore);
      cluster.sometimes('all run', () => !isDown());
      await expect(cluster).toHold();
    });
    expect(failure).toBeUndefined();
    expect(readdirSync(out)).toEqual([]);
  });

  it('reports the error, unhealed faults, logs, report and seed of a failure', async () => {
    const heal = () => Promise.reject(new Error('stuck'));
    const fault = makeFault({ name: 'glue', aim: { member: 'm1' }, inject: () => 0, heal });
    const failure = await runTest((cluster) =>
      cluster.during(fault, () => Promise.reject(new Error('mine'))),
    );
    expect(failure).toMatch(
      /^mine\n\nNot healed:\n {2}\| glue \(m1\): stuck\n.*Log of m3.*CRUCIBLE_SEED=7$/s,
    );
    expect(existsSync(/Report: (.*)/.exec(failure!)![1]!)).toBe(true);
    const files = readdirSync(/Folder: (.*)/.exec(failure!)![1]!);
    expect(files.filter((name) => name.startsWith('m1'))).toEqual(['m1.log']);
  });

  it('skips a test that asks for a capability which the cluster lacks', async () => {
    expect(await runTest((cluster) => cluster.require('disk'))).toBeUndefined();
    expect(skip.mock.calls).toEqual([[expect.stringContaining("disks: 'own'")]]);
  });

  it('skips a test whose fault the machine cannot inject', async () => {
    jest.spyOn(fileGate, 'fileGateSkipReason').mockReturnValue('the kernel is too old');
    const body = (cluster: TestCluster) => cluster.sweepCrashPoints(() => 0);
    expect(await runTest(body, { fileCalls: true })).toBeUndefined();
    expect(skip.mock.calls).toEqual([['the kernel is too old']]);
  });

  it.each<[string, Fault, ClusterOptions?]>([
    ["aim at 'random'", faults.kill('leader')],
    ["disks: 'own'", faults.diskFull('random')],
    ['fakeClock: true', faults.clockJump('random')],
    ['fileCalls: true', faults.atFileCall('random')],
    ['the option `image`', makeFault({ name: 'lossy', needs: ['loss'], inject: () => 0 })],
    ['a single member has no peers', faults.partition('random'), { members: 1 }],
  ])('fails a test that no machine can run, and says: %s', async (...[advice, fault, options]) => {
    expect(await runTest((cluster) => cluster.during(fault, () => 0), options)).toContain(advice);
    expect(skip).not.toHaveBeenCalled();
  });

  it('reports which step was running when the test runner aborted a test', async () => {
    const timeout = new AbortController();
    const hang = () => new Promise(() => timeout.abort());
    const onTestFinished = jest.fn<void, [() => Promise<void>]>();
    const context = { signal: timeout.signal, onTestFinished };
    await runTest((cluster) => cluster.during(faults.pause('all'), hang), {}, context);
    await expect(onTestFinished.mock.calls[0]![0]()).rejects.toThrow('in during(pause all)');
  });

  const ineffectiveFault = makeFault({ name: 'miss', inject: () => 0, hasStruck: () => false });
  const crash = (cluster: TestCluster): Promise<void> => {
    process.kill(pids[0]!, 'SIGKILL');
    return cluster.until('its end', () => cluster.members[0]!.state === 'down');
  };

  it.each<[string, (cluster: TestCluster) => unknown]>([
    ['the fault "miss" had no effect', (cluster) => cluster.during(ineffectiveFault, () => 0)],
    ['sometimes("rain") was never true', (cluster) => cluster.sometimes('rain', () => false)],
    ['an await is missing', (cluster) => void cluster.sleep(600_000)],
    ['m1 crashed (SIGKILL)', crash],
    ['"need" must be one of', (cluster) => cluster.require('lose' as never)],
    ['no `leader` function', (cluster) => [cluster.leader(), cluster.sleep(50)][1]],
    ['unknown fault target "m1"', (cluster) => cluster.during(faults.kill('m1' as never), () => 0)],
    ["needs etcd's API", (cluster) => cluster.clients()],
  ])('fails the test with the message: %s', async (message, body) => {
    expect(await runTest(body)).toContain(message);
  });

  it('creates the data directory before it asks for the command', async () => {
    const command = ({ dataDirectory }: { dataDirectory: string }) => {
      writeFileSync(join(dataDirectory, 'id'), '1');
      return ['sleep', 1_000];
    };
    expect(await runTest(() => 0, { command })).toBeUndefined();
  });

  it('shows the log of a member that does not start', async () => {
    const command = () => ['sh', '-c', 'echo no such flag; exit 2'];
    expect(await runTest(() => 0, { command, ready: () => false })).toMatch(
      /exit code 2.*no such flag/s,
    );
  });

  it('reports a member that exits while `init` waits for it', async () => {
    const script = `until test -e "$0/go"; do sleep 0.02; done; echo bad seed; exit 2`;
    const init = () => new Promise(() => writeFileSync(join(out, 'go'), ''));
    const options = { command: () => ['sh', '-c', script, out], init, readyLimitMs: 1e9 };
    expect(await runTest(() => 0, options)).toMatch(/^m\d exited .*code 2\): bad seed/);
  });

  it.each<[string, (cluster: TestCluster, clients: TestClients) => unknown]>([
    ['recovery', (cluster) => cluster.during(faults.kill(), () => 0)],
    [
      'clients',
      (cluster, clients) => cluster.during(faults.restart(), () => clients.acknowledged(1e9)),
    ],
  ])('reports a member that refuses to restart without waiting for %s', async (_, body) => {
    const script = 'test -e "$0/lock" && echo locked && exit 3; touch "$0/lock"; exec sleep 1000';
    let isUp = true;
    const ready = () => isUp && existsSync(join(out, 'lock'));
    const read = () => (isUp ? null : Promise.reject(new Error('down')));
    const workload: OwnWorkload<{ read(): unknown }> = {
      model: register(),
      connect: () => ({ read }),
      record: { read: () => ({}) },
      step: (client) => client.read(),
      readBack: (client) => client.read(),
    };
    const test = async (cluster: TestCluster): Promise<void> => {
      const clients = cluster.clients(workload);
      await clients.acknowledged(50);
      isUp = false;
      await body(cluster, clients);
    };
    const options = { command: () => ['sh', '-c', script, out], members: 1, healLimitMs: 1e9 };
    expect(await runTest(test, { ...options, ready })).toContain(
      'm1 crashed (exit code 3): locked',
    );
  });

  it.each([
    [{ imgae: 'x' }, 'unknown option "imgae"'],
    [{ members: '3' }, `"members" must be a positive integer, got '3'`],
    [{ binary: 'a', image: 'b' }, '"image" conflicts with "binary"'],
    [{ binary: undefined }, '"binary" is undefined'],
  ])('rejects invalid options: %j', (options, message) => {
    expect(() => withCluster(options as ClusterOptions, () => 0)).toThrow(message);
  });
});

describe('custom clients checked against a user-defined model', () => {
  const model: Model<number> = {
    name: 'tickets',
    init: () => 0,
    step: (lastTicket, { outcome, output }) =>
      outcome === 'info' || output === lastTicket + 1 ? lastTicket + 1 : ILLEGAL,
  };

  /** A workload that draws numbered tickets. `onThirdCall` replaces the store's third response. */
  function ticketWorkload(
    onThirdCall: (draw: () => number) => unknown,
  ): OwnWorkload<{ draw(): unknown }, number> {
    let [calls, lastTicket] = [0, 0];
    const draw = (): number => ++lastTicket;
    return {
      model,
      connect: () => ({ draw: () => (++calls === 3 ? onThirdCall(draw) : draw()) }),
      record: { draw: () => ({}) },
      step: (client) => client.draw(),
      readBack: (client) => client.draw(),
    };
  }

  const runAndCheck = (workload: ReturnType<typeof ticketWorkload>, rules = {}) =>
    runTest(async (cluster) => {
      const clients = cluster.clients(workload, { clients: 2, timeoutMs: 100, pauseMs: 1 });
      await cluster.during(faults.pause(), () => clients.acknowledged(30));
      await expect(clients).toHold(rules);
    });

  it.each<[string, Parameters<typeof ticketWorkload>[0]]>([
    ['an error after a write', (draw) => Promise.reject(new Error(`lost ${draw()}`))],
    ['a call that never returns', (draw) => new Promise(draw)],
    ['a rejected call', () => Promise.reject(new Refused('busy'))],
  ])('pass the check despite: %s', async (_, onThirdCall) => {
    expect(await runAndCheck(ticketWorkload(onThirdCall))).toBeUndefined();
  });

  it.each<[string, Parameters<typeof ticketWorkload>[0]]>([
    ['a ticket that is issued twice', () => 1],
    ['a rejected call that took effect', (draw) => Promise.reject(new Refused(`busy ${draw()}`))],
  ])('fail the check on: %s', async (_, onThirdCall) => {
    expect(await runAndCheck(ticketWorkload(onThirdCall))).toContain('cannot be linearized');
  });

  it('pass the check even if the store was unresponsive for most of a short test', async () => {
    const failure = await runTest(async (cluster) => {
      const workload = ticketWorkload((draw) => cluster.sleep(1_500).then(draw));
      const clients = cluster.clients(workload, { clients: 1, timeoutMs: 60_000 });
      await clients.acknowledged(5);
      await expect(clients).toHold();
    });
    expect(failure).toBeUndefined();
  });

  it.each([
    [{}, expect.stringMatching(/cannot be linearized.*loadOnly: true/s)],
    [{ loadOnly: true }, undefined],
  ])('are checked at the end unless they are only load: %j', async (options, expected) => {
    const workload = ticketWorkload(() => 1);
    expect(await runTest((cluster) => cluster.clients(workload, options).acknowledged(30))).toEqual(
      expected,
    );
  });

  it('pass the check at the end, also if the test left a member down', async () => {
    const failure = await runTest(async (cluster) => {
      await cluster.clients(ticketWorkload((draw) => draw())).acknowledged(30);
      await cluster.control.kill('m1');
    });
    expect(failure).toBeUndefined();
  });

  it('fail a test that is skipped after a fault has caused a violation', async () => {
    const failure = await runTest(async (cluster) => {
      const clients = cluster.clients(ticketWorkload(() => 1));
      await cluster.during(faults.pause('random'), () => clients.acknowledged(30));
      cluster.require('loss');
    });
    expect(failure).toContain('cannot be linearized');
  });

  it('fail the test when the step function itself throws', async () => {
    const step = () => Promise.reject(new Error('a typo'));
    expect(await runAndCheck({ ...ticketWorkload((draw) => draw()), step })).toMatch(/^a typo/);
  });

  it('are also checked by the custom rules passed to toHold()', async () => {
    const correct = () => ticketWorkload((draw) => draw());
    expect(
      await runAndCheck(correct(), { a: () => undefined, b: () => true, c: () => [] }),
    ).toBeUndefined();
    expect(await runAndCheck(correct(), { mine: () => false })).toMatch(/"mine".*returned false/s);
  });

  it('are inconclusive if no request got a response, even under .not', async () => {
    const { record, step } = ticketWorkload(() => 0);
    const connect = (): Promise<{ draw(): unknown }> => Promise.reject(new Error('refused'));
    const failure = await runTest((cluster) =>
      expect(cluster.clients({ model, record, step, connect })).not.toHold(),
    );
    expect(failure).toMatch(/^inconclusive/);
  });
});
