/** Tests which binaries can form one cluster, and which version changes are allowed. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { assertMixable, helpOf, versionOf } from './binaryVersions';
import { cheapHashFlags, versionsOf, versionedFlags } from './etcdProcess';
import { RunningVersions } from '../runningVersions';

let directory: string;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-versions-'));
});

afterAll(() => rmSync(directory, { recursive: true, force: true }));

function writeBinary(name: string, output: string): string {
  const path = join(directory, name);
  writeFileSync(path, `#!/bin/sh\necho '${output}'\n`);
  chmodSync(path, 0o755);
  return path;
}

it.each([
  ['--help', '--name'],
  ['--help-all', '--help-all'],
])('the full help comes from %s if the help lists %s', (flag, listed) => {
  const program = writeBinary(`lists${listed}`, `  ${listed}  text\nprinted for '"$1"'.`);
  expect(helpOf(program, [])).toContain(`printed for ${flag}.`);
});

describe('reading the version of a binary', () => {
  it('parses the version from the output of --version', () => {
    const etcd = writeBinary('etcd-new', 'etcd Version: 3.7.0-rc.1\nGit SHA: 1234');
    expect(versionOf(etcd)).toBe('3.7.0-rc.1');
  });

  it('rejects a binary that prints no etcd version, and quotes its output', () => {
    const other = writeBinary('other', 'usage: other FILE');
    expect(() => versionOf(other)).toThrow(/does not print an etcd version.*usage: other FILE/);
    expect(() => versionOf(join(directory, 'none'))).toThrow(/does not print.*ENOENT/);
  });

  it('gives distinct labels to two binaries of the same version', () => {
    const [first, other] = ['one', 'two'].map((name) => writeBinary(name, 'etcd Version: 3.6.1'));
    const { older, newer } = versionsOf(first!, other!);
    expect([older.version, newer.version]).toEqual(['3.6.1', '3.6.1 (2)']);
  });
});

describe('mixing two etcd versions in one cluster', () => {
  const mix = (from: string, to: string) => () =>
    assertMixable({ command: 'a', version: from }, { command: 'b', version: to });

  it.each([
    ['3.4.23', '3.5.36'],
    ['3.5.16', '3.5.30'],
    ['3.6.17', '3.7.0-rc.1'],
  ])('allows an upgrade from %s to %s', (from, to) => {
    expect(mix(from, to)).not.toThrow();
  });

  it.each([
    ['3.4.23', '3.6.17', 'only adjacent minor versions can, such as 3.4 and 3.5'],
    ['2.3.8', '3.0.0', 'only adjacent'],
    ['3.6.17', '3.5.36', 'list the older version first'],
    ['3.5.30', '3.5.16', 'list the older version first'],
  ])('rejects an upgrade from %s to %s', (from, to, reason) => {
    expect(mix(from, to)).toThrow(reason);
  });
});

describe('version-dependent etcd flags', () => {
  const clusterOptions = { progressSeconds: 1, leaseCheckpoints: true };

  it('use the flag names that each version accepts', () => {
    const oldFlags = '--experimental-watch-progress-notify-interval 1s';
    const checkpoints = '--experimental-enable-lease-checkpoint=true';
    const flagsOf = (version: string) => versionedFlags(version, clusterOptions).join(' ');
    expect(flagsOf('3.5.36')).toBe(`${oldFlags} ${checkpoints}`);
    expect(flagsOf('3.4.23')).toBe(`${oldFlags} ${checkpoints} --logger=zap`);
    const newFlags = '--watch-progress-notify-interval 1s --feature-gates=LeaseCheckpoint=true';
    for (const version of ['3.6.17', '3.7.4', '4.0.0']) {
      expect(versionedFlags(version, clusterOptions).join(' ')).toBe(newFlags);
    }
    expect(versionedFlags('3.6.17', {})).toEqual([]);
  });

  it.each([
    ['etcd Version: 3.4.23', ['--bcrypt-cost', '4']],
    ['etcd Version: 3.3.27', []],
    ['another store 1.0', []],
  ])('include --bcrypt-cost only for etcd 3.4 or later: "%s" gets %j', (output, flags) => {
    expect(cheapHashFlags(writeBinary('store', output))).toEqual(flags);
  });
});

describe('version tracking during an upgrade', () => {
  const membersOf = (...names: string[]) => new RunningVersions(names, 'old', 'new', () => {});

  it('allows downgrades until all members have been upgraded', () => {
    const versions = membersOf('a', 'b');
    expect(versions.choose('a', 'new')).toBe(true);
    expect(versions.choose('a', 'old')).toBe(true);
    expect(versions.choose('a', 'new')).toBe(true);
    expect(versions.choose('b', 'new')).toBe(true);
    expect(versions.choose('a', 'old')).toBe(false);
    expect(versions.of('a')).toEqual(['old', 'new', 'old', 'new']);
  });

  it('starts a rejoining member on the new version once all others run it', () => {
    const versions = membersOf('a', 'b', 'c');
    versions.choose('a', 'new');
    versions.join('b');
    expect(versions.of('b')).toEqual(['old']);
    versions.choose('b', 'new');
    versions.join('c');
    expect(versions.of('c')).toEqual(['old', 'new']);
    expect(versions.choose('a', 'old')).toBe(false);
  });
});
