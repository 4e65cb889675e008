import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

import { shardOf } from './chaos';
import { parseShard } from '../numbers';

describe('a --shard of the chaos scenarios', () => {
  const names = ['a', 'b', 'c', 'd', 'e'];

  it('takes every n-th scenario, so that all shards cover each scenario once', () => {
    expect(shardOf(names, parseShard('2/2'))).toEqual(['b', 'd']);
    const shardedNames = ['1/3', '2/3', '3/3'].flatMap((text) => shardOf(names, parseShard(text)));
    expect(shardedNames.sort()).toEqual(names);
    expect(shardOf(names, undefined)).toEqual(names);
  });

  it('is rejected when its index is out of range or malformed', () => {
    for (const text of ['0/2', '3/2', 'x', '1', '1/0']) {
      expect(() => parseShard(text)).toThrow(/like 1\/4/);
    }
  });
});

const ROOT = join(__dirname, '../../..');
const MAIN = join(ROOT, 'dist/src/cli/main.js');
const CLUSTER_PLAN = 'properties/stored/7bf058ca/plan.json';
const GO_PLAN = 'properties/stored/7bf058ca/go-plan.json';

it.each([
  ['chaos kill --members 10', 'from 1 to 9'],
  ['chaos kill --members 1 --target cluster:etcd', 'says "members: 3"'],
  ['chaos kill --point writes:kill', 'crashes, messages, corruption'],
  ['chaos crashes --point plan:1', 'is not a point of crashes'],
  ['verify --only kill --members 1 --target cluster:etcd', 'says "members: 3"'],
  ['verify --only kill --clients 3', '--clients does not apply to long tests'],
  [`replay ${CLUSTER_PLAN} --log`, '--log does not apply to the plan of a cluster'],
  [`replay ${CLUSTER_PLAN} etcd:./missing`, './missing'],
  ['replay missing.json', 'missing.json: no such file'],
  [`replay ${GO_PLAN}`, "A Go node's plan needs --node"],
  [`replay ${GO_PLAN} --node docs/go/etcd --tls`, '--tls does not apply to a Go node'],
])('crucible %s is rejected before anything starts', (line, message) => {
  const args = [MAIN, ...line.split(' ')];
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' });
  expect(stderr.replaceAll(/\s+/g, ' ')).toContain(message);
  expect(status).toBe(64);
});
