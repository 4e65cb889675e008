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

const MAIN = join(__dirname, '../../../dist/src/cli/main.js');

it.each([
  ['chaos kill --members 10', 'from 1 to 9'],
  ['chaos kill --members 1 --target cluster:etcd', 'says "members: 3"'],
  ['chaos kill --point writes:kill', 'crashes, messages, corruption'],
  ['chaos crashes --point plan:1', 'is not a point of crashes'],
])('crucible %s is rejected before anything starts', (line, message) => {
  const args = [MAIN, ...line.split(' ')];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  expect(stderr.replaceAll(/\s+/g, ' ')).toContain(message);
  expect(status).toBe(64);
});
