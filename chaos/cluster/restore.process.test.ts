import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { restoreToolFor } from './restore';
import { writeFakeBinary } from '../operate/rehearsal/testing/snapshots';

const { PATH } = process.env;
let directory: string;
let releaseDir: string;

const writeTool = (folder: string, name: string, version: string): string =>
  writeFakeBinary(folder, name, `${name} version: ${version}`);

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-tools-'));
  releaseDir = join(directory, 'release');
  mkdirSync(releaseDir);
  process.env['PATH'] = directory;
});

afterEach(() => {
  process.env['PATH'] = PATH;
  rmSync(directory, { recursive: true });
});

const toolOf = (version: string, explicitPath?: string): string => {
  const etcd = { command: join(releaseDir, `etcd-${version}`), version };
  return restoreToolFor(etcd, explicitPath).command;
};

it('restoreToolFor prefers the etcdutl next to the etcd binary over the one on PATH', () => {
  const onPath = writeTool(directory, 'etcdutl', '3.6.17');
  expect(toolOf('3.5.36')).toBe(onPath);
  const siblingTool = writeTool(releaseDir, 'etcdutl-3.5.36', '3.5.36');
  expect(toolOf('3.5.36')).toBe(siblingTool);
});

it('restoreToolFor rejects an etcdutl or etcdctl that is older than the etcd binary', () => {
  const oldEtcdctl = writeTool(directory, 'etcdctl', '3.4.23');
  expect(() => toolOf('3.5.36')).toThrow(`${oldEtcdctl} is 3.4.23, too old. Use etcdutl 3.5.36`);
  expect(() => toolOf('3.5.36', oldEtcdctl)).toThrow('too old');
  expect(toolOf('3.4.23')).toBe(oldEtcdctl);
  const etcdutl = writeTool(directory, 'etcdutl', '3.5.16');
  expect(() => toolOf('3.5.36')).toThrow(`${etcdutl} is 3.5.16, too old`);
  expect(toolOf('3.5.16')).toBe(etcdutl);
});

it('restoreToolFor uses etcdctl only in versions that can restore snapshots', () => {
  writeTool(directory, 'etcdctl', '3.6.17');
  expect(() => toolOf('3.5.36')).toThrow('cannot restore snapshots');
  const etcdctl = writeTool(directory, 'etcdctl', '3.5.36');
  expect(toolOf('3.5.36')).toBe(etcdctl);
});

it('restoreToolFor reports where it looked when it finds no tool', () => {
  expect(() => toolOf('3.6.17')).toThrow(/there is no etcdutl beside .*etcd-3.6.17 or on PATH/);
  expect(() => toolOf('3.6.17', '/none/etcdutl')).toThrow('there is no /none/etcdutl');
});
