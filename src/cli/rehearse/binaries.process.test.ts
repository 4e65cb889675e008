import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { binariesOf } from './binaries';

const directory = mkdtempSync(join(tmpdir(), 'crucible-binaries-'));
const [etcd, other] = ['etcd-3.5', 'other'].map((name) => join(directory, name)) as [
  string,
  string,
];
writeFileSync(etcd, '#!/bin/sh\necho etcd Version: 3.5.36\n', { mode: 0o755 });
writeFileSync(other, '#!/bin/sh\necho 1.0\n', { mode: 0o755 });
afterAll(() => rmSync(directory, { recursive: true }));

it('`--to` takes binaries with and without the prefix', () => {
  expect(binariesOf('--to', `etcd:${etcd},${etcd}`)).toEqual([etcd, etcd]);
  expect(binariesOf('--to', etcd)).toEqual([etcd]);
});

it.each([
  ['a version', '3.6'],
  ['a version with the prefix', 'etcd:3.6'],
  ['an image', 'image:etcd'],
  ['an address', 'etcd:2379'],
  ['a directory', directory],
  ['a missing file', `etcd:${etcd},${directory}/none`],
  ['another program', `etcd:${other}`],
  ['a trailing comma', `etcd:${etcd},`],
])('the error for %s names the flag, and no form of --target', (_name, text) => {
  expect(() => binariesOf('--from', text)).toThrow(/^--from\b/);
  expect(() => binariesOf('--from', text)).not.toThrow(/target|REF|endpoints/);
});
