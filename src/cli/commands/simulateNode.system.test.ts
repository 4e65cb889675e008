import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { beyondSample, sampled } from '../../../properties/setup/sample';
import type { Reached } from '../../property';
import { buildGo, describeWithGo, PRIMARY } from '../../property/go/testing/goTools';

const ROOT = join(__dirname, '..', '..', '..');

describeWithGo('crucible simulate --node', (scratch) => {
  const crucible = (words: string, env = process.env) =>
    spawnSync(process.execPath, ['dist/src/cli/main.js', ...words.split(' '), '--out', scratch], {
      cwd: ROOT,
      env,
      encoding: 'utf8',
    });
  const simulate = (words: string, env = process.env) => crucible(`simulate ${words}`, env);

  const primary = join(scratch, 'primary.wasm');
  beforeAll(() => void buildGo(PRIMARY, primary));
  const summaryOf = (words: string) =>
    JSON.parse(
      simulate(`--node ${primary} --checks no-failover --json ${words}`).stdout,
    ) as Reached;

  it('passes the example on etcd-io/raft, whose leader changes', () => {
    const { stdout, status } = simulate(
      '--node docs/go/etcd --seeds 30 --env PRE_VOTE=1 --faults tornWrites,stall --json',
    );
    const { verdict, faults, marks } = JSON.parse(stdout) as Reached & { verdict: string };
    expect([verdict, status]).toEqual(['ok', 0]);
    const expected = [
      'blocked',
      'crash',
      'crashAtPromise',
      'leaderLoss',
      'outage',
      'stall',
      'take_snapshot',
      'tornWrites',
      'transfer',
    ];
    expect(marks).toHaveProperty(['the leader changed']);
    expect(Object.keys(faults)).toEqual(expect.arrayContaining(expected));
  });

  it.each(['c5da816a', '48f0788a', '7bf058ca', '2581d118', '906cbd41'])(
    'replays the plan that %s stored',
    (version) => {
      const { stdout, status } = simulate(
        `--node docs/go/etcd --plan properties/stored/${version}/go-plan.json --json`,
      );
      expect([JSON.parse(stdout), status]).toMatchObject([{ verdict: 'ok' }, 0]);
    },
  );

  beyondSample(it)(
    "finds hashicorp/raft's snapshot loop",
    () => {
      // The test searches from the first plan, since new tools can change which plan fails.
      const search = '--seed 2 --workers 1 --shrink-seconds 0.001';
      const { stdout } = simulate(`--node docs/go/hashicorp --env TRAILING_LOGS=0 ${search}`);
      expect(stdout).toMatch(/^ +endless exchange of messages: .*"install_snapshot"/m);
      const trace = readFileSync(join(scratch, 'simulate-node-2', 'trace.txt'), 'utf8');
      // The trace lists eight of the loop's nine steps, and the start of the loop decides which.
      expect(trace).toMatch(/\d{3} x node \d .*(?:opening|installing) snapshot/);
      expect(trace).toMatch(/\d+ x \d to \d: install_snapshot {"raft":{.*"LastLogIndex"/);
    },
    900_000,
  );

  sampled(1).each([
    ['--env MODE=diverge --members 4', /FAILED/],
    ['--vary MODE=disk,diverge --members 3,4 --links both', /Cluster: \d nodes, .*MODE="diverge"/],
  ])('prints a command that exactly replays a failure with %s', (words, text) => {
    const found = simulate(`--node ${primary} ${words} --checks no-failover`);
    expect(found.stdout).toMatch(text);
    const replayed = crucible(/Replay: crucible (replay .*)/.exec(found.stdout)![1]!);
    expect([found.status, replayed.status]).toEqual([1, 1]);
    const traceOf = (name: string): string =>
      readFileSync(join(scratch, `simulate-node-${name}`, 'trace.txt'), 'utf8');
    expect(traceOf('replay')).toBe(traceOf('1'));
  });

  beyondSample(it)('runs the same plans on any number of workers and shards', () => {
    const whole = summaryOf('--seeds 40 --workers 1');
    expect(summaryOf('--seeds 40 --workers 3')).toEqual(whole);
    const shards = ['1/2', '2/2'].map((shard) => summaryOf(`--seeds 40 --shard ${shard}`));
    expect(shards.map(({ runs }) => runs)).toEqual([20, 20]);
    const [first, second] = shards.map(({ operations }) => operations['write']!.ok);
    expect(first! + second!).toBe(whole.operations['write']!.ok);
  });

  it('reports the plans so far after Ctrl-C', async () => {
    const words = ['simulate', '--node', primary, '--checks', 'no-failover', '--minutes', '60'];
    const child = spawn(process.execPath, ['dist/src/cli/main.js', ...words], { cwd: ROOT });
    let stdout = '';
    child.stdout.on('data', (chunk) => (stdout += String(chunk)));
    child.stderr.on(
      'data',
      (chunk) => /^[1-9]\d* plan/m.test(String(chunk)) && !child.killed && child.kill('SIGINT'),
    );
    expect(await once(child, 'close')).toEqual([130, null]);
    expect(stdout).toMatch(/^[1-9]\d* plans?: interrupted; none failed\n.*Not checked: failover/s);
  });

  it.each([
    ['--node docs/go/etcd --checks no-failovr', '"failovr" is not a check'],
    ['--node docs/go/etcd --seeds 2 --shard 3/4', 'this shard has none of the 2 plans'],
    ['--node docs/go/etcd', 'go is not on PATH'],
    ['--node docs/go/etcd --rate 5', '--rate does not apply to --node'],
    ['--node docs/go/etcd --env A', '--env needs NAME=VALUE'],
    ['--node docs/go/etcd --plan README.md', 'is not the plan.json'],
    ['--node docs/go/etcd --vary A', '--vary needs NAME=VALUE,VALUE'],
    ['--node docs/go/etcd --vary PASSWORD=hunter22,swordfish', 'set PASSWORD with --env'],
    ['--members 3,5', 'needs --node'],
    ['--faults crash', '--faults needs --node'],
  ])('rejects %s on a machine without Go', (words, message) => {
    const { stderr, status } = simulate(words, { PATH: scratch });
    expect(stderr).toContain(message);
    expect(status).toBe(64);
  });
});
