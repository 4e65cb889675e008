/**
 * A network without a way out, for members that run on copies of real data. They have the ids of
 * real members and know the addresses of the others: one vote or entry that reached those would
 * damage the real cluster. So they run in a network namespace of Linux that has nothing but its own
 * loopback interface, where those addresses are theirs. Without one, nothing is started.
 */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';

import { bareHost } from '../../src/basics/hosts';
import { TargetError } from '../target';

/** Users often lack the folders of `ip` on their PATH. */
export const sealedPath = `${process.env['PATH']}:/usr/sbin:/sbin`;

/**
 * The words before a command that make it run in a new network, with mounts of its own.
 * @throws TargetError where this machine does not allow it.
 */
export function sealingCommand(): readonly string[] {
  let said = '';
  for (const user of [[], ['--map-root-user']]) {
    const words = [...user, '--net', '--mount'];
    const options = { encoding: 'utf8', env: { PATH: sealedPath } } as const;
    const tried = spawnSync('unshare', [...words, 'ip', 'link', 'set', 'lo', 'up'], options);
    if (tried.status === 0) return ['unshare', ...words];
    said = tried.error?.message ?? tried.stderr.trim();
  }
  throw new TargetError(
    'notCapable',
    'members on copies of real data must not reach the real cluster, and no network of their own ' +
      `can be made here (${said}). That takes Linux with unshare and ip, and root or user ` +
      'namespaces; a snapshot needs none of it',
  );
}

/**
 * Inside: gives this network the hosts of the peer URLs.
 * @returns for a peer URL the one to listen on, which has an address in place of a name.
 */
export function claimAddresses(
  peerUrls: readonly string[],
  directory: string,
): (peerUrl: string) => string {
  // A new network has not even its loopback interface up.
  const up = Object.keys(networkInterfaces());
  if (up.length > 0) throw new TargetError('notCapable', `the network has ${up.join(', ')}`);
  const run = (program: string, ...words: readonly string[]): void => {
    const { status, stderr } = spawnSync(program, words, { encoding: 'utf8' });
    if (status !== 0)
      throw new TargetError('notCapable', `${program} ${words.join(' ')}: ${stderr}`);
  };
  run('ip', 'link', 'set', 'lo', 'up');
  const hostOf = (url: string): string => bareHost(new URL(url).hostname);
  const hosts = [...new Set(peerUrls.map(hostOf))];
  for (const address of hosts.filter((one) => isIP(one) !== 0 && !/^(?:127\.|::1$)/.test(one))) {
    run('ip', 'address', 'add', address, 'dev', 'lo');
  }
  const names = hosts.filter((one) => isIP(one) === 0);
  const addressOf = (name: string): string => `127.77.0.${names.indexOf(name) + 1}`;
  if (names.length > 0) {
    const file = join(directory, 'hosts');
    writeFileSync(file, names.map((name) => `${addressOf(name)} ${name}\n`).join(''));
    run('mount', '--no-mtab', '--bind', file, '/etc/hosts');
  }
  return (url) => {
    const host = hostOf(url);
    return names.includes(host) ? url.replace(/\/\/[^:]+/, `//${addressOf(host)}`) : url;
  };
}
