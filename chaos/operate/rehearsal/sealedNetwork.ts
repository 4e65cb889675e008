/**
 * Isolates members that run on copies of real data. They have real member ids and peer addresses,
 * so one vote or entry that escaped could damage the real cluster. They therefore run in a Linux
 * network namespace with only a loopback interface, or not at all.
 */
import { writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';

import { bareHost } from '../../../src/base/helpers/hosts';
import { runProgramSync } from '../../../src/base/runtime/runProgram';
import { TargetError } from '../../cluster/targets/target';

/** PATH inside the isolated namespace. It adds sbin, where `ip` is, for non-root users. */
export const NAMESPACE_PATH = `${process.env['PATH']}:/usr/sbin:/sbin`;

/** Returns the `unshare` prefix for new network and mount namespaces, or throws TargetError. */
export function unshareCommand(): readonly string[] {
  let problem = '';
  for (const userFlags of [[], ['--map-root-user']]) {
    const args = [...userFlags, '--net', '--mount'];
    const options = { env: { PATH: NAMESPACE_PATH } };
    const result = runProgramSync('unshare', [...args, 'ip', 'link', 'set', 'lo', 'up'], options);
    if (result.exit === 0) return ['unshare', ...args];
    problem = result.error?.message ?? result.stderr.trim();
  }
  throw new TargetError(
    'notCapable',
    'members on copies of real data must not reach the real cluster, but no isolated network ' +
      `can be created here (${problem}). That needs Linux with unshare and ip, and root or user ` +
      'namespaces; rehearsing on a snapshot file needs none of these',
  );
}

/**
 * Call inside the namespace. Assigns the hosts of the peer URLs to the loopback interface.
 * @returns a function from a peer URL to the URL to listen on, with an IP address as its host.
 */
export function claimAddresses(
  peerUrls: readonly string[],
  directory: string,
): (peerUrl: string) => string {
  // Verify the isolation: in a new network namespace, not even the loopback interface is up.
  const up = Object.keys(networkInterfaces());
  if (up.length > 0)
    throw new TargetError('notCapable', `the network is not isolated: it has ${up.join(', ')}`);
  const run = (program: string, ...args: readonly string[]): void => {
    const { exit, stderr } = runProgramSync(program, args);
    if (exit !== 0) throw new TargetError('notCapable', `${program} ${args.join(' ')}: ${stderr}`);
  };
  run('ip', 'link', 'set', 'lo', 'up');
  const hostOf = (url: string): string => bareHost(new URL(url).hostname);
  const hosts = [...new Set(peerUrls.map(hostOf))];
  for (const address of hosts.filter((host) => isIP(host) !== 0 && !/^(?:127\.|::1$)/.test(host))) {
    run('ip', 'address', 'add', address, 'dev', 'lo');
  }
  const hostNames = hosts.filter((host) => isIP(host) === 0);
  const addressOf = (name: string): string => `127.77.0.${hostNames.indexOf(name) + 1}`;
  if (hostNames.length > 0) {
    const file = join(directory, 'hosts');
    writeFileSync(file, hostNames.map((name) => `${addressOf(name)} ${name}\n`).join(''));
    run('mount', '--no-mtab', '--bind', file, '/etc/hosts');
  }
  return (url) => {
    const host = hostOf(url);
    return hostNames.includes(host) ? url.replace(/\/\/[^:]+/, `//${addressOf(host)}`) : url;
  };
}
