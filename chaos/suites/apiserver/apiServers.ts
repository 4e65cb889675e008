/**
 * Runs real Kubernetes API servers on the loopback interface, backed by the store under test.
 *
 * Invariant: no process or secret outlives the run. The processes are registered like members, and
 * keys are kept in a temporary directory, away from the report that people share.
 */
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { programOutput } from '../../../src/base/runtime/runProgram';
import type { Stage } from '../../stage';
import { TargetError, type UnexpectedExit } from '../../cluster/targets/target';
import { makeCertificates } from '../../cluster/targets/certificates';
import { describeExit } from '../../cluster/targets/logs/exitReason';
import { PortReservation } from '../../cluster/targets/network/freePorts';
import { MemberProcess } from '../../cluster/targets/processes/memberProcess';
import {
  forgetDirectory,
  rememberDirectory,
} from '../../cluster/targets/processes/processRegistry';
import { ROOTED_KEY } from '../../cluster/targets/live/footprint';
import { waitFor, WaitTimeout } from '../../time/wait';
import { ApiClient, type ApiAccess } from './apiClient';
import { programEnvironment } from '../../cluster/targets/processes/programEnvironment';

/** Two servers, so that a write acknowledged by one can be read from the other. */
const serverNames = ['a1', 'a2'];
const READY_LIMIT_MS = 120_000;
const VERSION_LIMIT_MS = 60_000;

/** Returns e.g. `Kubernetes v1.34.3`. @throws TargetError if the binary is not an API server. */
export async function apiServerVersion(binary: string): Promise<string> {
  const options = { limitMs: VERSION_LIMIT_MS, env: programEnvironment() };
  const execution = programOutput(binary, ['--version'], options);
  const stdout = await execution.catch((error: NodeJS.ErrnoException) => {
    const reasons: Readonly<Record<string, string>> = {
      ENOENT: 'there is no such file',
      EACCES: 'it is not an executable file',
    };
    throw new TargetError('notFound', `${binary}: ${reasons[error.code!] ?? '--version fails'}`);
  });
  const version = /^Kubernetes v\S+/.exec(stdout)?.[0];
  if (version !== undefined) return version;
  const output = JSON.stringify(stdout.split('\n', 1)[0]!.slice(0, 80));
  throw new TargetError('notFound', `${binary} is not kube-apiserver: --version prints ${output}`);
}

export class ApiServers implements AsyncDisposable {
  readonly clients: ApiClient[] = [];
  private readonly processes: MemberProcess[] = [];
  private readonly secrets = mkdtempSync(join(tmpdir(), 'crucible-apiserver-'));

  constructor(
    private readonly stage: Stage,
    private readonly binary: string,
  ) {
    rememberDirectory(this.secrets);
  }

  get unexpectedExits(): readonly UnexpectedExit[] {
    return this.processes.flatMap(({ unexpectedExits }) => unexpectedExits);
  }

  /** Starts one server at a time, since the first initializes the store. @throws TargetError */
  async start(): Promise<void> {
    const { stage, binary: command, secrets } = this;
    const { access, flags } = this.configure();
    if (stage.cluster.part !== undefined) {
      const client = stage.connect({ isRecorded: false });
      await stage.retried(() => client.put({ key: stage.storeKey(ROOTED_KEY), value: 'yes' }));
    }
    using ports = new PortReservation();
    for (const name of serverNames) {
      const [port] = await ports.take(1);
      const argv = [...flags, `--secure-port=${port}`];
      const logFile = join(stage.options.directory ?? secrets, `${name}.log`);
      const marker = join(secrets, name);
      const server = new MemberProcess({ name, command, argv, environment: {}, marker, logFile });
      const client = new ApiClient(name, port!, access);
      this.processes.push(server);
      this.clients.push(client);
      await server.start();
      await this.untilReady(client, logFile);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.clients) client.close();
    await Promise.all(
      this.processes.filter(({ state }) => state !== 'down').map((server) => server.kill()),
    );
    rmSync(this.secrets, { recursive: true, force: true });
    forgetDirectory(this.secrets);
  }

  private async untilReady(client: ApiClient, logFile: string): Promise<void> {
    const { signal } = this.stage;
    const isSettled = async (): Promise<true> => {
      if (this.unexpectedExits.length === 0) await client.prepare();
      return true;
    };
    const notReady = (reason: string): TargetError =>
      new TargetError('notReady', `the API server ${reason}; its log is ${logFile}`);
    const limits = { what: client.name, limitMs: READY_LIMIT_MS, intervalMs: 200, signal };
    await waitFor(isSettled, limits).catch((error: unknown) => {
      if (!(error instanceof WaitTimeout)) throw new TargetError('aborted', 'interrupted');
      const reason = (error.cause as Error).message;
      throw notReady(`${client.name} is not ready after ${READY_LIMIT_MS / 1_000} s: ${reason}`);
    });
    const [exit] = this.unexpectedExits;
    if (exit !== undefined) throw notReady(describeExit(exit));
  }

  private configure(): { readonly access: ApiAccess; readonly flags: readonly string[] } {
    const { stage, secrets } = this;
    const fileFlag = (flag: string, content: string | Buffer | undefined): readonly string[] => {
      if (content === undefined) return [];
      writeFileSync(join(secrets, flag), content, { mode: 0o600 });
      return [`--${flag}=${join(secrets, flag)}`];
    };
    const { ca, cert, key } = makeCertificates();
    const token = randomBytes(16).toString('hex');
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const signingKey = privateKey.export({ type: 'sec1', format: 'pem' });
    const { tls } = stage.cluster.access;
    const members = stage.cluster.members().map(({ clientUrl }) => clientUrl);
    const flags = [
      `--etcd-servers=${members.join(',')}`,
      `--etcd-prefix=/${stage.storeKey('registry')}`,
      // The default interval is five minutes, so a short run would see no compaction.
      '--etcd-compaction-interval=10s',
      ...fileFlag('etcd-cafile', tls?.rootCerts),
      ...fileFlag('etcd-certfile', tls?.certChain),
      ...fileFlag('etcd-keyfile', tls?.privateKey),
      ...fileFlag('tls-cert-file', cert),
      ...fileFlag('tls-private-key-file', key),
      ...fileFlag('token-auth-file', `${token},crucible,1,system:masters\n`),
      ...fileFlag('service-account-signing-key-file', signingKey),
      ...fileFlag('service-account-key-file', signingKey),
      '--service-account-issuer=https://127.0.0.1',
      '--anonymous-auth=false',
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      '--endpoint-reconciler-type=none',
      '--service-cluster-ip-range=10.0.0.0/24',
    ];
    return { access: { ca: Buffer.from(ca), token }, flags };
  }
}
