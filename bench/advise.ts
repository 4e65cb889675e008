/**
 * Measures whether `crucible advise` names a large key that is overwritten, what its remedies gain,
 * and what it costs the member. Needs Linux and etcdctl.
 *
 *   npm run bench -- advise [--etcd PATH] [--cases reads,first,middle,last,remedies,healthy]
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';

import { sharedAdvice, type StoreAdvice } from '../src/etcd/advice';
import { KVService } from '../src/api';
import { KIB, MIB } from '../src/base/helpers/sizes';
import { FROM_KEY, toWire } from '../src/etcd/client';
import { Member } from './advise/member';
import { chosenFrom, fail, flagValue, printJson } from './measure';

const PROGRAM = join(__dirname, '../dist/src/cli/main.js');
const KEY_COUNT = 100_000;
const OVERWRITES = 600;
const binary = flagValue('--etcd') ?? 'etcd';
const run = promisify(execFile);

const smallKey = (i: number): string => `/k/${String(i).padStart(6, '0')}`;
const largeKeys = { first: '/a', middle: `${smallKey(KEY_COUNT / 2)}-status`, last: '/z' };

/** Writes `count` entries, as many in each transaction as etcd's default limits allow. */
async function fill(member: Member, count: number, entryOf: (i: number) => [string, number]) {
  for (let i = 0; i < count;) {
    const batch: [string, number][] = [];
    for (let bytes = 0; i < count && batch.length < 100 && bytes < 400 * KIB; i++) {
      batch.push(entryOf(i));
      bytes += batch.at(-1)![1];
    }
    await member.write(batch);
  }
}

/** Overwrites the key for at least `seconds`. */
async function overwrite(member: Member, key: string, seconds = 0): Promise<void> {
  const startMs = performance.now();
  for (let i = 1; i <= OVERWRITES; i++) {
    await member.write([[key, MIB]]);
    await pause(Math.max(0, startMs + (1_000 * seconds * i) / OVERWRITES - performance.now()));
  }
}

/** Runs `advise` with default options, and prints its warnings and its cost. */
async function advise(member: Member, name: string, key?: string): Promise<StoreAdvice> {
  let json = '';
  const cost = await member.costOf(async () => {
    const args = [PROGRAM, 'advise', '--endpoints', member.url, '--json'];
    const result = await run(process.execPath, args).catch((error: { stdout: string }) => error);
    json = result.stdout;
  });
  const store = JSON.parse(json) as StoreAdvice;
  const advice = sharedAdvice(store).filter(({ rule }) => rule !== 'known-defects');
  const namesKey = key && advice.some(({ what }) => what.includes(`"${key}"`));
  const { keysSeen, keys, notSeen } = store;
  const rules = advice.map(({ rule }) => rule);
  printJson({ case: name, rules, namesKey, keysSeen, keys, notSeen, ...cost });
  return store;
}

async function incident(position: keyof typeof largeKeys): Promise<void> {
  await using member = await Member.start(binary);
  const key = largeKeys[position];
  await fill(member, KEY_COUNT, (i) => [smallKey(i), 100]);
  await Promise.all([overwrite(member, key, 18), advise(member, `${position}, writing`, key)]);
  await advise(member, `${position}, at rest`, key);
  if (position !== 'last') return;
  for (let i = 0; i < 200; i++) await member.write([[smallKey(i), 100]]);
  await advise(member, `${position}, behind 200 later writes`, key);
}

async function remedies(): Promise<void> {
  await using member = await Member.start(binary);
  const printMemory = async (step: string): Promise<void> => {
    await pause(2_000);
    const bytes = await member.metric('process_resident_memory_bytes');
    printJson({ case: 'remedies', step, residentMiB: Math.round(bytes / MIB) });
  };
  await fill(member, 2_000, (i) => [smallKey(i), KIB]);
  await overwrite(member, largeKeys.last);
  const store = await advise(member, 'remedies', largeKeys.last);
  await printMemory('after the writes');
  const all = sharedAdvice(store).flatMap((advice) => advice.remedies);
  for (const { command } of all) if (command !== undefined) await run('sh', ['-c', command]);
  await printMemory('compacted and defragmented');
  await member.restart([]);
  await printMemory('restarted once');
  await member.restart(['--snapshot-count=10']);
  await member.restart([]);
  await printMemory('restarted twice, as advised');
  await advise(member, 'after the remedies');
  const flags = all.find(({ what }) => what.startsWith('set --'))!.what.split(' ');
  await member.restart(flags.slice(1));
  await overwrite(member, largeKeys.last);
  await printMemory(`${flags.join(' ')}, and the same writes again`);
}

/** Fills a store with objects of mixed sizes, renews its node leases, and compacts as it goes. */
async function fillAsKubernetes(member: Member): Promise<void> {
  const podOf = (i: number): [string, number] => [`/registry/pods/ns-${i % 90}/web-${i}`, 6 * KIB];
  await fill(member, 40, (i) => [`/registry/apiextensions.k8s.io/crds/${i}`, 300 * KIB]);
  await fill(member, 6_000, (i) => [`/registry/events/ns-${i % 90}/web-${i}.17a`, 600]);
  await fill(member, 300, (i) => [`/registry/secrets/ns-${i % 90}/helm.v${i}`, 100 * KIB]);
  await fill(member, 5_000, podOf);
  for (let i = 0; i < 6_000; i++) {
    await member.write([i % 3 ? [`/registry/leases/node-${i % 100}`, 500] : podOf(i % 5_000)]);
    if (i % 2_000 !== 1_000) continue;
    const revision = await member.metric('etcd_debugging_mvcc_current_revision');
    await member.client.compact({ revision });
  }
}

const healthyStores: Readonly<Record<string, (member: Member) => Promise<void>>> = {
  'small settings': (member) => fill(member, 2_000, (i) => [smallKey(i), KIB]),
  'busy counters': (member) => fill(member, 200_000, (i) => [smallKey(i % 500), 20]),
  '300,000 keys of 1 KiB': (member) => fill(member, 300_000, (i) => [smallKey(i), KIB]),
  'small keys, then 300 files of 1 MiB': async (member) => {
    await fill(member, 21_000, (i) => [smallKey(i % 20_000), 100]);
    await fill(member, 300, (i) => [`/z/${i}`, MIB]);
  },
  Kubernetes: fillAsKubernetes,
};

async function healthy(): Promise<void> {
  for (const [name, fillStore] of Object.entries(healthyStores)) {
    await using member = await Member.start(binary);
    await fillStore(member);
    await advise(member, name);
  }
}

/** Measures the requests that could lead to the key. */
async function reads(): Promise<void> {
  await using member = await Member.start(binary);
  await fill(member, KEY_COUNT, (i) => [smallKey(i), 100]);
  await overwrite(member, largeKeys.middle);
  const newest = await member.metric('etcd_debugging_mvcc_current_revision');
  const range = (key: string, options: Parameters<typeof toWire.range>[1]) => {
    const request = toWire.range(key, { end: FROM_KEY, serializable: true, ...options });
    return member.client.call(KVService.range, request, { timeoutMs: 30_000 });
  };
  const pages = async (isBounded: boolean): Promise<void> => {
    for (let i = 0; i < KEY_COUNT; i += 1_000)
      await range(smallKey(i), { limit: 1_000, ...(isBounded && { end: smallKey(i + 1_000) }) });
  };
  const watch = (count: number) =>
    new Promise<void>((resolve) => {
      const stream = member.client.watch({
        onResponse: ({ events }) => void (events.length > 0 && stream.close()),
        onEnd: () => resolve(),
      });
      stream.create({ key: '\0', end: FROM_KEY, revision: newest - count + 1 });
    });
  const top = { limit: 5, keysOnly: true };
  const requests = {
    'idle for 15 s': () => pause(15_000),
    'watch of the last 4 revisions': () => watch(4),
    'watch of the last 48 revisions': () => watch(48),
    'sorted by version': () => range('\0', { ...top, sortTarget: 'version', sortOrder: 'descend' }),
    'filtered by mod revision': () => range('\0', { ...top, minModRevision: newest - 10 }),
    'pages to the end of the keyspace': () => pages(false),
    'pages with a near end': () => pages(true),
  };
  for (const [request, send] of Object.entries(requests))
    printJson({ case: 'reads', request, ...(await member.costOf(send)) });
}

const cases: Readonly<Record<string, () => Promise<void>>> = {
  reads,
  first: () => incident('first'),
  middle: () => incident('middle'),
  last: () => incident('last'),
  remedies,
  healthy,
};

async function main(): Promise<void> {
  for (const name of chosenFrom(Object.keys(cases), flagValue('--cases')?.split(',')))
    await cases[name]!();
}

main().catch(fail);
