/** Tests the limits of the files that a run reads before it starts. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

import { readClusterFile } from '../../chaos';
import { openKnownFile } from './knownOptions';
import { earlierDefects } from './knownPlans';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-limits-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

function written(name: string, content: string | Buffer): string {
  writeFileSync(join(DIRECTORY, name), content);
  return join(DIRECTORY, name);
}

const lines = (length: number, lineOf: (i: number) => string): string =>
  Array.from({ length }, (_, i) => `${lineOf(i)}\n`).join('');
const large = '#'.repeat(300_000);
const long = 'x'.repeat(100_000);

it.each<[string, string | Buffer]>([
  ['300000 bytes; the limit is 262144', large],
  ['has "reason" twice', '- { reason: a, reason: b }'],
  ['more than 262144 unpacked bytes', gzipSync(large)],
  ['aliases expand the file to at least', `- &a ${long}\n${lines(3, () => '- *a')}`],
])('known.yaml is refused: %s', (message, content) => {
  expect(() => openKnownFile(written('large.yaml', content), false)).toThrow(message);
});

it('a file without an end is refused', () => {
  expect(() => openKnownFile('/dev/zero', false)).toThrow('more than 262144 bytes');
});

it.each([
  ['300000 bytes; the limit is 262144', large],
  ['"command" occurs twice', 'command: a\ncommand: b'],
  ['levels of nesting', 'command: &a [*a]'],
  ['characters; the limit is 262144', `command: [&a ${long}, *a, *a]`],
  ['1001 placeholders', `command: a ${'{port}'.repeat(1_001)}`],
  ['61 processes', `command: a\ncompanions:\n${lines(60, (i) => `  c${i}: { command: a }`)}`],
  ['60 processes', `systemd: a\nurls:\n${lines(60, (i) => `- http://127.0.0.1:${i + 1}`)}`],
  ['21 additional ports', `command: a\nports:\n${lines(21, (i) => `- p${i}`)}`],
])('a cluster file is refused: %s', (message, content) => {
  expect(() => readClusterFile(written('cluster.yaml', content))).toThrow(message);
});

it('the limits of one plan hold for all plans beside known.yaml together', () => {
  const shows = { signature: 'a', title: 'a', runs: 1, failures: 1 };
  const steps = [{ f: 'repeat', times: 15_000, steps: [{ f: 'status' }] }];
  const plan = { format: 'raft-crucible plan 1', shows, cluster: { members: 1 }, steps };
  mkdirSync(join(DIRECTORY, 'known.plans'));
  for (const i of [1, 2]) written(`known.plans/a.${i}.json`, JSON.stringify(plan));
  const known = openKnownFile(written('known.yaml', '- a'), false);
  expect(() => earlierDefects({ known })).toThrow('30000 steps; the limit is 20000');
});
