/** The ways in which clients reach a store: directly, through a proxy, with TLS, as a user. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

import { Certificates, openssl } from './certificates';
import { EtcdMembers } from './etcdMembers';
import { OwnerClient, restrictedUser } from './ownerClient';

export interface ClusterVariant extends AsyncDisposable {
  readonly members: EtcdMembers;
  readonly client: OwnerClient;
  /** The arguments that `verify` and `chaos` need to reach the cluster. */
  readonly args: readonly string[];
}

type StartVariant = (binary: string, directory: string) => Promise<ClusterVariant>;

function store(members: EtcdMembers, client: OwnerClient, args: readonly string[]): ClusterVariant {
  const dispose = async (): Promise<void> => {
    client[Symbol.dispose]();
    await members[Symbol.asyncDispose]();
  };
  return { members, client, args, [Symbol.asyncDispose]: dispose };
}

const targetOf = (urls: readonly string[]) => ['--target', `endpoints:${urls.join(',')}`] as const;

const plain: StartVariant = async (binary, directory) => {
  const members = await EtcdMembers.start({ binary, directory });
  return store(members, new OwnerClient(members.urls), targetOf(members.urls));
};

/** The run connects only to the proxy; the application connects to the members directly. */
const proxy: StartVariant = async (binary, directory) => {
  const members = await EtcdMembers.start({ binary, directory });
  const url = await members.startProxy();
  return store(members, new OwnerClient(members.urls), targetOf([url]));
};

const tls: StartVariant = async (binary, directory) => {
  const certificates = new Certificates(join(directory, 'certificates'));
  const file = (name: string): string => certificates.path(name);
  const flags = [
    '--cert-file',
    file('member.crt'),
    '--key-file',
    file('member.key'),
    '--trusted-ca-file',
    file('ca.crt'),
    '--client-cert-auth',
  ];
  const members = await EtcdMembers.start({ binary, directory, flags, scheme: 'https' });
  const access = [
    '--cacert',
    file('ca.crt'),
    '--cert',
    file('client.crt'),
    '--key',
    file('client.key'),
  ];
  const client = new OwnerClient(members.urls, certificates.forClients);
  return store(members, client, [...targetOf(members.urls), ...access]);
};

/** Uses the cheapest password hashes, because each login would otherwise take 100 ms. */
const cheapHashes = ['--bcrypt-cost', '4'];

/** Starts a cluster with auth, for a run whose user may access only keys under `crucible/`. */
async function asUser(
  binary: string,
  directory: string,
  flags: readonly string[],
): Promise<ClusterVariant> {
  const allFlags = [...cheapHashes, ...flags];
  const members = await EtcdMembers.start({ binary, directory, flags: allFlags });
  const client = new OwnerClient(members.urls);
  await client.enableUsers();
  const { name, password } = restrictedUser;
  return store(members, client, [...targetOf(members.urls), '--user', `${name}:${password}`]);
}

const user: StartVariant = (binary, directory) => asUser(binary, directory, []);

/** Like the `user` variant, with JWT tokens that expire after 5 s, many times per run. */
const jwt: StartVariant = (binary, directory) => {
  mkdirSync(directory, { recursive: true });
  openssl(directory, 'genrsa', '-out', 'token.key', '2048');
  openssl(directory, 'rsa', '-in', 'token.key', '-pubout', '-out', 'token.pub');
  const keys = `pub-key=${join(directory, 'token.pub')},priv-key=${join(directory, 'token.key')}`;
  return asUser(binary, directory, ['--auth-token', `jwt,${keys},sign-method=RS256,ttl=5s`]);
};

export const variants: Readonly<Record<string, StartVariant>> = { plain, proxy, tls, user, jwt };
