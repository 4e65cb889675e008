/**
 * Runs a real cluster's members on copies of their data, with their real ids and peer URLs. Must
 * only be used in an isolated network.
 *
 * The copies are not modified: `--force-new-cluster` or a restore would repair the very state that
 * breaks upgrades. A member without a copy gets a stand-in, which joins empty under the same id and
 * catches up from the others.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { fetchMetrics } from '../../../src/etcd/client';
import { etcdFlags } from '../../cluster/targets/clusterStart';
import { MemberProbe } from '../../cluster/targets/memberProbe';
import { MemberProcess } from '../../cluster/targets/processes/memberProcess';
import { flagsOf } from '../../cluster/targets/memberSetup';
import {
  RunningProcessCluster,
  type PlacedProcess,
} from '../../cluster/targets/processes/runningProcessCluster';
import { writeCertificates, type ClusterTlsFiles } from '../../cluster/targets/tlsFiles';
import { WaitTimeout, waitUntil } from '../../time/wait';
import type { DataCopy } from './dataCopy';
import type { RecordedMember } from './records';
import { claimAddresses } from './sealedNetwork';
import { isStartError, StartError, startFailureOf } from './startFailure';
import { READY_LIMIT_MS } from './upgradeMembers';

export interface CopiedMembersOptions {
  readonly copies: readonly DataCopy[];
  readonly command: string;
  readonly directory: string;
  readonly quotaBytes: number;
}

interface CopiedMember extends PlacedProcess {
  readonly id: string;
  /** A second, plain HTTP peer URL that serves `/members` and `/version` without a quorum. */
  readonly httpUrl: string;
}

/** Ports for the members are counted up from here, below the range of ephemeral ports. */
const FIRST_PORT = 20_000;
const REQUEST_MS = 5_000;

export class CopiedMembers {
  private readonly membersById = new Map<string, CopiedMember>();
  private readonly recordedMembers: ReadonlyMap<string, RecordedMember>;
  private readonly peerUrls: readonly string[];
  private readonly listenUrl: (peerUrl: string) => string;
  private tls: ClusterTlsFiles | undefined;
  private port = FIRST_PORT;
  private listedCount = 0;

  constructor(private readonly options: CopiedMembersOptions) {
    const { copies, directory } = options;
    const all = copies.flatMap(({ records }) => records.members);
    this.recordedMembers = new Map(all.map((peer) => [peer.id, peer]));
    this.peerUrls = all.flatMap(({ peerUrls }) => peerUrls);
    this.listenUrl = claimAddresses(this.peerUrls, directory);
  }

  /** Starts the members. If they form no cluster, kills them all and throws StartError. */
  async start(signal: AbortSignal): Promise<RunningProcessCluster> {
    const { copies, directory, command } = this.options;
    const limitMs = READY_LIMIT_MS;
    // We do not know root's password, so with auth enabled log in with a client certificate.
    const hasUsers = copies.some(({ records }) => records.hasAuthentication);
    if (hasUsers) this.tls = await writeCertificates(directory, { user: 'root' });
    try {
      for (const copy of copies) await this.run(copy.member, copy.directory, [copy.member]);
      const options = { intervalMs: 250, signal, isFinal: isStartError };
      await waitUntil('the members to be ready', limitMs, () => this.formCluster(), options);
    } catch (error) {
      const all = this.units;
      for (const unit of all) await unit.killUnlessDown();
      if (!(error instanceof WaitTimeout)) throw error;
      const log = (all.find((unit) => unit.unexpectedExits.length > 0) ?? all[0]!).logTail();
      const message = `the members did not form a cluster within ${limitMs / 1_000} s`;
      throw new StartError(message, { ...startFailureOf(log), isLate: true });
    }
    const members = [...this.membersById.values()];
    return new RunningProcessCluster({
      description: { target: 'etcd', how: command, memberCount: members.length },
      capabilities: new Set(['leader']),
      placed: members,
      access: { ...(this.tls && { tls: this.tls.client }) },
    });
  }

  /** The members that run on copies, followed by the stand-ins. */
  get units(): readonly MemberProcess[] {
    return [...this.membersById.values()].map(({ unit }) => unit);
  }

  /**
   * Whether all members report this cluster version, which means that etcd has migrated its data.
   * Also true if the number of members has changed, since the version would then never be reached.
   */
  async isAtVersion(version: string): Promise<boolean> {
    const fetchAll = (path: string) =>
      Promise.all([...this.membersById.values()].map((peer) => fetchFrom(peer, path)));
    const expectedText = `"etcdcluster":"${version.split('.', 2).join('.')}.`;
    if ((await fetchAll('/version')).every((text) => text.includes(expectedText))) return true;
    return (await fetchAll('/members')).some((text) => membersIn(text).length !== this.listedCount);
  }

  /** Starts the next member that has no data copy. Returns true once all members have a leader. */
  private async formCluster(): Promise<boolean> {
    const { copies, directory } = this.options;
    const all = [...this.membersById.values()];
    for (const { name, unit } of all.slice(0, copies.length)) {
      const [exit] = unit.unexpectedExits;
      if (exit)
        throw new StartError(`${name} cannot start from its data`, startFailureOf(exit.logTail));
    }
    // Ask for leaders first: a member that knows one has replayed its log, so /members is current.
    const haveLeader = (await Promise.all(all.map((peer) => this.hasLeader(peer)))).every(Boolean);
    // Join one at a time, because two new members would wait forever for each other's version.
    const running = all.filter(({ unit }) => unit.state !== 'down');
    const [body] = await Promise.all(running.map((peer) => fetchFrom(peer, '/members')));
    const listedMembers = membersIn(body!);
    this.listedCount = listedMembers.length;
    // Removed members linger in the database, and reappear briefly while the log is replayed.
    const missingMember = listedMembers.find(
      ({ id, name }) =>
        name !== id && this.recordedMembers.has(id) && !running.some((peer) => peer.id === id),
    );
    if (missingMember === undefined) return haveLeader;
    if (copies.some(({ member }) => member.id === missingMember.id)) return false;
    const dataDirectory = join(directory, `stand-in-${missingMember.id}`);
    await rm(dataDirectory, { recursive: true, force: true });
    await this.run(missingMember, dataDirectory, listedMembers);
    return false;
  }

  private async hasLeader({ clientUrl }: CopiedMember): Promise<boolean> {
    using probe = new MemberProbe(clientUrl, this.tls && { tls: this.tls.client });
    const status = await probe.status().catch(() => undefined);
    return (status?.leaderId ?? 0n) !== 0n;
  }

  private nextUrl(scheme: string): string {
    do this.port++;
    while (this.peerUrls.some((url) => url.endsWith(`:${this.port}`)));
    return `${scheme}://127.0.0.1:${this.port}`;
  }

  private async run(
    member: MemberIdentity,
    dataDirectory: string,
    cluster: readonly MemberIdentity[],
  ): Promise<void> {
    const { command, directory, quotaBytes } = this.options;
    const { id, name, peerUrls } = member;
    const clientUrl = this.nextUrl(this.tls ? 'https' : 'http');
    const httpUrl = this.nextUrl('http');
    const { caFile, certFile, keyFile } = this.tls?.paths ?? {};
    const files = { 'cert-file': certFile, 'key-file': keyFile, 'trusted-ca-file': caFile };
    const argvExtra = [
      ...flagsOf({ 'quota-backend-bytes': quotaBytes, ...files }),
      ...(this.peerUrls.some((url) => url.startsWith('https:')) ? ['--peer-auto-tls'] : []),
      ...(this.tls ? ['--client-cert-auth'] : []),
    ];
    const place = { name, dataDirectory, clientUrl };
    const listenUrls = [...new Set(peerUrls.map(this.listenUrl)), httpUrl];
    const argv = etcdFlags(
      { ...place, peerUrl: listenUrls.join(), advertised: { url: peerUrls.join() }, peers: [] },
      { argvExtra },
      { token: 'crucible', tls: undefined },
      cluster.flatMap((peer) => peer.peerUrls.map((url) => `${peer.name}=${url}`)).join(),
    );
    const logFile = join(directory, `${id}.log`);
    const process = { name, command, argv, logFile, environment: {}, marker: dataDirectory };
    const unit = new MemberProcess({ ...process, workingDirectory: directory });
    const peerUrl = peerUrls[0]!;
    this.membersById.set(id, { ...place, id, unit, peerUrl, httpUrl, joinArgv: () => argv });
    await unit.start();
  }
}

type MemberIdentity = Pick<RecordedMember, 'id' | 'name' | 'peerUrls'>;

async function fetchFrom({ httpUrl }: CopiedMember, path: string): Promise<string> {
  return (await fetchMetrics(new URL(path, httpUrl), undefined, REQUEST_MS)).text;
}

/** Parses `/members`. A member that was added but never started gets its id as its name. */
function membersIn(text: string): readonly MemberIdentity[] {
  // Quote the member ids first, since they are too large for a JavaScript number.
  const parsed = JSON.parse(text.replaceAll(/"id":(\d+)/g, '"id":"$1"')) as readonly {
    id: string;
    name?: string;
    peerURLs: readonly string[];
  }[];
  return parsed.map(({ id: digits, name, peerURLs: peerUrls }) => {
    const id = BigInt(digits).toString(16);
    return { id, name: name ?? id, peerUrls };
  });
}
