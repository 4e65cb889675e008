/** Finds the newest releases of etcd and kine, and builds their binaries. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';

import { findOnPath } from '../../chaos/cluster/targets/processes/etcdProcess';
import { compareVersions, releaseLineOf } from '../../reports/defects/upstreamIssue';
import { programEnvironment } from '../../chaos/cluster/targets/processes/programEnvironment';

export interface Release {
  readonly store: 'etcd' | 'kine';
  readonly version: string;
  readonly binary: string;
}

const builders = { etcd: 'buildEtcd', kine: 'buildKine' } as const;
const KINE_RELEASE_COUNT = 3;
/** An older etcd release that many clusters were set up with. Most 3.5 fixes came after it. */
const OLD_ETCD = 'etcd-3.5.16';

function versionsOf(module: string): readonly string[] {
  const goOutput = execFileSync('go', ['list', '-m', '-versions', module], { encoding: 'utf8' });
  return (goOutput.match(/(?<= v)\d+\.\d+\.\d+(?=\s)/g) ?? []).sort(compareVersions);
}

/**
 * Lists the newest release of each minor version of etcd, and kine's last three. etcd 3.4 is not a
 * Go module, so it is included only if it is on PATH.
 */
export function newestReleases(): readonly string[] {
  const newestByMinor = new Map(
    versionsOf('go.etcd.io/etcd/server/v3').map((version) => [releaseLineOf(version), version]),
  );
  const installedEtcd = findOnPath('etcd');
  return [
    ...(installedEtcd !== undefined && releaseOfBinary(installedEtcd).version.startsWith('3.4')
      ? [installedEtcd]
      : []),
    OLD_ETCD,
    ...[...newestByMinor.values()].map((version) => `etcd-${version}`),
    ...versionsOf('github.com/k3s-io/kine')
      .slice(-KINE_RELEASE_COUNT)
      .map((version) => `kine-${version}`),
  ];
}

/** Returns the release for a binary's path, or builds one like `etcd-3.7.4` in `directory`. */
export function releaseOf(name: string, directory: string): Release {
  if (existsSync(name)) return releaseOfBinary(resolve(name));
  const [, store, version] = /^(etcd|kine)-(\d+\.\d+\.\d+)$/.exec(name) ?? [];
  if (version === undefined)
    throw new Error(`${name} is neither a file nor a name like etcd-3.7.4 or kine-0.17.8`);
  const builder = join(__dirname, '..', '..', '.ci', builders[store as Release['store']]);
  return releaseOfBinary(execFileSync(builder, [directory, version], { encoding: 'utf8' }).trim());
}

function releaseOfBinary(binary: string): Release {
  const output = execFileSync(binary, ['--version'], {
    encoding: 'utf8',
    env: programEnvironment(),
  });
  const [, store, version] = /^(etcd|kine) version:? v?(\d\S+)/i.exec(output) ?? [];
  if (version === undefined) throw new Error(`${binary} is not etcd or kine: ${output}`);
  return { store: store as Release['store'], version, binary };
}

/** Returns a PATH on which the store's name resolves to this release. */
export function pathWith({ store, version, binary }: Release, directory: string): string {
  const folder = resolve(directory, `${store}-${version}-path`);
  mkdirSync(folder, { recursive: true });
  rmSync(join(folder, store), { force: true });
  symlinkSync(binary, join(folder, store));
  return `${folder}${delimiter}${process.env['PATH']}`;
}
