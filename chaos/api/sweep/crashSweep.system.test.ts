/** Sweeps with power failures from the undo log, on a small store with planted disk bugs. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { beyondSample, sampled } from '../../../properties/setup/sample';
import {
  faults,
  storageWorkload,
  withCluster,
  type Address,
  type ClusterOptions,
  type SweepOptions,
  type SweepResult,
  type TestCluster,
} from '..';
import { fileGateSkipReason } from '../../cluster/targets/fileCalls/fileGate';
import { readProgress } from './progressFile';

jest.setTimeout(600_000);

const out = mkdtempSync(join(tmpdir(), 'crucible-sweep-'));
afterAll(() => rmSync(out, { recursive: true }));

const get = async ({ url }: Address, key = '') => (await fetch(`${url}/${key}`)).text();
const put = async ({ url }: Address, key: string, body: string) =>
  (await fetch(`${url}/${key}`, { method: 'PUT', body })).text();

function storeWith(bug: string): ClusterOptions {
  const program = [process.execPath, join(__dirname, '..', 'testing', 'diskStore.cjs')];
  return {
    out,
    seed: 1,
    members: 1,
    fileCalls: true,
    command: ({ clientPort, dataDirectory }) => [...program, clientPort, dataDirectory, bug],
    ready: (member) => get(member),
  };
}

function onStore(bug: string, body: (cluster: TestCluster) => Promise<unknown>): Promise<void> {
  return withCluster(storeWith(bug), body)();
}

async function sweep(bug: string, options: SweepOptions): Promise<SweepResult> {
  let result!: SweepResult;
  await onStore(bug, async (cluster) => {
    const clients = cluster.clients(storageWorkload({ put, get }), { clients: 2, pauseMs: 1 });
    result = await cluster.sweepCrashPoints(() => clients.acknowledged(10), options);
    await expect(clients).toHold();
  });
  return result;
}

const failureOf = (run: Promise<unknown>): Promise<string> =>
  run.then(
    () => 'passed',
    ({ message }: Error) => message,
  );
const power = { faults: ['power'] } as const;

describe('a sweep with an undo log', () => {
  const skipReason = fileGateSkipReason();
  if (skipReason !== undefined) {
    it.todo(`skipped: ${skipReason}`);
    return;
  }

  it('passes a correct store', async () => {
    const result = await sweep('none', { faults: ['power', 'error', 'hold'], disk: 'posix' });
    expect(result).toMatchObject({ remaining: 0, missed: [], warnings: [] });
  });

  it('names the call and the loss, keeps the files, and says how to repeat the fault', async () => {
    const message = await failureOf(sweep('torn', power));
    expect(message).toMatch(/m1 crashed.*a torn record/);
    expect(message).toMatch(/Cause: +power failure of m1 at a call to sync log.*lost: append log/);
    const log = readFileSync(join(/Files: +(.*)/.exec(message)![1]!, 'm1', 'log'));
    expect(log.length % 4_096).toBe(0);
    const folder = /Folder: (.*)/.exec(message)![1]!;
    expect(readdirSync(folder).filter((name) => /crash|custom/.test(name))).toHaveLength(1);
    const report = readFileSync(join(folder, 'findings', '1', 'report.md'), 'utf8');
    expect(report).toContain('at a call to sync log');
    expect(report).not.toMatch(/etcd|Kubernetes/);
    const only = [/only: \['(.*)'\]/.exec(message)![1]!];
    await expect(sweep('torn', { only, rounds: 20 })).rejects.toThrow('a torn record');
  });

  sampled(1).each([
    ['zeros', power, /Cause:.*lost: the data of append log/],
    ['retry', { faults: ['error'] }, /lost.*Cause: +I\/O error.*lost: failed log/s],
    ['directory', { disk: 'posix' }, /Cause:.*lost: create log/],
    ['growth', power, /Cause:[^\n]*lost: truncate side.*too short/s],
    ['inPlace', power, /Cause: +(?:kill|power failure) of m1 at a call to \w+ side/],
    ['latent', { ...power, rounds: 3 }, /lost.*Cause: +power[^\n]*\nThen: +kill of m1/s],
  ] as const)('finds the bug "%s", and names its cause', (bug, options, text) =>
    expect(sweep(bug, options)).rejects.toThrow(text),
  );

  it('shrinks a power failure to a kill if that is enough', () =>
    expect(sweep('inPlace', { only: ['power:write:side:create@append:log'] })).rejects.toThrow(
      /Cause: +kill of m1 at a call to write side/,
    ));

  beyondSample(describe)('with a torn record', () => {
    const tearing = { only: ['power@append:log=2-'], rounds: 20 };
    const logOf = (message: string): Buffer =>
      readFileSync(join(/Files: +(.*)/.exec(message)![1]!, 'm1', 'log'));

    it('does not blame a kill for the survived panic of an earlier trial', async () => {
      const message = await failureOf(sweep('panic', tearing));
      expect(message).toMatch(/internal error.*Cause: +power failure/s);
      expect(logOf(message).toString()).not.toMatch(/\n$/);
    });

    it('notices that panic without any clients', () => {
      const test = onStore('panic', (cluster) =>
        cluster.sweepCrashPoints(() => put(cluster.members[0]!, 'k', 'v'.repeat(9_000)), tearing),
      );
      return expect(test).rejects.toThrow(/internal error.*Cause: +power failure/s);
    });

    it('does not shrink its crash to another one', () => {
      const test = onStore('twoExits', (cluster) =>
        cluster.sweepCrashPoints(() => put(cluster.members[0]!, 'k', 'v'.repeat(9_000)), tearing),
      );
      return expect(test).rejects.toThrow(/Cause: +power failure.*observed.*a torn record/s);
    });

    it('keeps the first files and history if the store fails again without data', async () => {
      const message = await failureOf(sweep('outside', tearing));
      expect(message).toMatch(/After: +power failure.*It was not repeated/s);
      expect(logOf(message).toString()).not.toMatch(/\n$/);
      expect(readdirSync(/Folder: (.*)/.exec(message)![1]!)).toContain('custom-1');
    });
  });

  it('does not blame its first fault for an earlier panic', async () => {
    const test = onStore('panic', async (cluster) => {
      const [member] = cluster.members;
      await cluster.during(faults.kill(), () => writeFileSync(`${member!.dataDirectory}/log`, '1'));
      await cluster.sweepCrashPoints(() => put(member!, 'k', 'v'));
    });
    const message = await failureOf(test);
    expect(message).toContain('internal error');
    expect(message).not.toMatch(/Cause:|After:/);
  });

  it('does not pass if a fault of `only` was never injected', () =>
    expect(
      sweep('none', { only: ['kill', 'kill:sync:other:write'], limitMs: 2_000 }),
    ).rejects.toThrow('did not come'));

  beyondSample(it)('leaves excluded files alone', async () => {
    const { points } = await sweep('growth', { ...power, exclude: [/^side$/] });
    expect(points.filter((point) => point.includes('side'))).toEqual([]);
  });

  // Two failures of one bug may shrink to the same fault, and are then reported once.
  beyondSample(it)('goes on after a failure', () =>
    expect(sweep('twoReasons', { ...power, failuresMax: 2 })).rejects.toThrow('Failure 2 of 2'),
  );

  beyondSample(it)('stops at its budget, and resumes where it stopped', async () => {
    const resume = join(out, 'progress', 'sweep.json');
    const first = await sweep('none', { ...power, resume, visitsMax: 2 });
    expect(first.visited).toBe(2);
    expect(first.remaining).toBeGreaterThan(0);
    await sweep('none', { ...power, resume, visitsMax: 2 });
    expect([...readProgress(resume).values()]).toEqual([1, 1, 1, 1]);
    await sweep('none', { ...power, resume });
    expect(existsSync(resume)).toBe(false);
    writeFileSync(resume, '{ "name": "mine" }');
    await expect(sweep('none', { resume })).rejects.toThrow('not the progress of a sweep');
    expect(readFileSync(resume, 'utf8')).toBe('{ "name": "mine" }');
  });

  it('says how far it got if the test is stopped', async () => {
    const timeout = new AbortController();
    const test = withCluster(storeWith('none'), (cluster) =>
      cluster.sweepCrashPoints(() => put(cluster.members[0]!, 'k', 'v'), {
        check: () => timeout.abort(),
      }),
    );
    await expect(test({ signal: timeout.signal, skip: () => {} })).rejects.toThrow(
      /injected 1 fault, and at least \d+ remains?\. .*`resume`/,
    );
  });

  it('finds a missing sync behind replicas only if all members lose power', async () => {
    const run = (options: SweepOptions) =>
      withCluster({ ...storeWith('noSync'), members: 2 }, async (cluster) => {
        let count = 0;
        const work = async () => {
          for (const member of cluster.members) await put(member, `k${count}`, 'v');
          count += 1;
        };
        const check = async () => {
          const values = await Promise.all(cluster.members.map((member) => get(member, 'k0')));
          if (!values.includes('v')) throw new Error('k0 is gone');
        };
        await work();
        const { warnings } = await cluster.sweepCrashPoints(work, { ...options, check });
        expect(warnings.join()).toContain("aim: 'all'");
      })();
    await run({ ...power, visitsMax: 2 });
    await expect(run({ ...power, aim: 'all' })).rejects.toThrow(
      /k0 is gone.*power failure of m1 and m2.*It was not repeated/s,
    );
  });

  it(
    'finds the directories of a new reference member synced',
    withCluster({ out, members: 1, fileCalls: true }, ({ control }) => {
      const labels = [...control.gateOf!('m1')!.log!.unsynced('posix').keys()];
      expect(labels.filter((label) => /^(mkdir|rename):/.test(label))).toEqual([]);
    }),
  );

  it('covers the first start, and only warns of a directory without a sync', () =>
    onStore('directory', async (cluster) => {
      const options = { activity: 'first-start', faults: ['power'] } as const;
      expect(await cluster.sweepCrashPoints(() => undefined, options)).toMatchObject({
        points: ['create:log:none'],
        visited: 1,
        warnings: [expect.stringContaining('the directory of log')],
      });
    }));
});
