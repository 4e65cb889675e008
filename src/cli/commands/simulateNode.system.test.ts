import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { describeWithGo } from '../../property/go/testing/goTools';

const ROOT = join(__dirname, '..', '..', '..');

describeWithGo('crucible simulate --node', (scratch) => {
  const simulate = (words: string, env = process.env) =>
    spawnSync(
      process.execPath,
      ['dist/src/cli/main.js', 'simulate', ...words.split(' '), '--out', scratch],
      { cwd: ROOT, env, encoding: 'utf8' },
    );

  it('passes the example on etcd-io/raft, also with torn writes', () => {
    const { stdout, status } = simulate(
      '--node docs/go/etcd --seeds 30 --faults tornWrites --json',
    );
    const { verdict, faults } = JSON.parse(stdout) as { verdict: string; faults: object };
    expect([verdict, status]).toEqual(['ok', 0]);
    const expected = ['crash', 'leaderLoss', 'take_snapshot', 'tornWrites', 'transfer'];
    expect(Object.keys(faults)).toEqual(expect.arrayContaining(expected));
  });

  it('replays the plan that c5da816a stored', () => {
    const { stdout, status } = simulate(
      '--node docs/go/etcd --plan properties/stored/c5da816a/go-plan.json --json',
    );
    expect([JSON.parse(stdout), status]).toMatchObject([{ verdict: 'ok' }, 0]);
  });

  it("finds hashicorp/raft's snapshot loop", () => {
    const { stdout } = simulate(
      '--node docs/go/hashicorp --env TRAILING_LOGS=0 --seed 2 --shrink-seconds 0.001',
    );
    expect(stdout).toContain('a node never catches up');
    const trace = readFileSync(join(scratch, 'simulate-node-2', 'trace.txt'), 'utf8');
    expect(trace.match(/installing snapshot/g)!.length).toBeGreaterThan(20);
  }, 900_000);

  it('prints a command that replays a failure exactly in a new process', () => {
    const found = simulate('--node src/property/go/testing/primary --env MODE=diverge --members 2');
    const replayed = simulate(/Replay: crucible simulate (.*)/.exec(found.stdout)![1]!);
    expect([found.status, replayed.status]).toEqual([1, 1]);
    const traceOf = (name: string): string =>
      readFileSync(join(scratch, `simulate-node-${name}`, 'trace.txt'), 'utf8');
    expect(traceOf('replay')).toBe(traceOf('1'));
  });

  it.each([
    ['--node docs/go/etcd', 'go is not on PATH'],
    ['--node docs/go/etcd --rate 5', '--rate does not apply to --node'],
    ['--node docs/go/etcd --env A', '--env needs NAME=VALUE'],
    ['--node docs/go/etcd --plan README.md', '--plan needs the plan.json'],
    ['--faults crash', '--faults needs --node'],
  ])('rejects %s on a machine without Go', (words, message) => {
    const { stderr, status } = simulate(words, { PATH: scratch });
    expect(stderr).toContain(message);
    expect(status).toBe(64);
  });
});
