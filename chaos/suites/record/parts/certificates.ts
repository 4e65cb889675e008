/** Records which client certificates each listener accepts. */
import { mkdir, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';

import type { TlsOptions } from '../../../../src/etcd/client';
import { sendHttp, urlAt } from '../../../../src/etcd/client/http';
import { RawClient } from '../../../../src/etcd/client/rawClient';
import { MemberCrash } from '../../../stage';
import { CertificateAuthority, MEMBER_NAME } from '../../../cluster/targets/certificates';
import { PortReservation } from '../../../cluster/targets/network/freePorts';
import { startProxy } from '../../../cluster/targets/grpcProxy';
import type { RunningCluster } from '../../../cluster/targets/target';
import { clientTlsOf } from '../../../cluster/targets/tlsFiles';
import { pollUntil } from '../../../time/wait';
import { isDisturbed } from '../../sampleCalls/admin';
import { quickCluster } from '../calls/testbed';
import type { Part, PartContext, Recording } from '../facts';
import { flagChoicesOf, requireFlag } from './flags';

const TIMEOUT_MS = 3_000;
/** These stand for a file or a free port in the value of a flag. */
const [LIST, URL] = ['<list>', '<url>'];
const lists = { '--client-crl-file': LIST, '--peer-crl-file': LIST };

/** The flags of each configuration. A store gets those that it has, and must have the first. */
const configurations: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'with client authentication': { '--client-cert-auth': 'true', ...lists },
  'with a separate HTTP listener': { '--listen-client-http-urls': URL, ...lists },
  'with allowed host names': {
    '--client-cert-allowed-hostname': 'localhost',
    '--peer-cert-allowed-hostname': 'localhost',
  },
  'with an allowed common name': { '--peer-cert-allowed-cn': MEMBER_NAME },
};

function certificatesOf(authority: CertificateAuthority) {
  return {
    'a valid certificate': authority.issue(MEMBER_NAME),
    'no certificate': undefined,
    'a certificate of another CA': new CertificateAuthority().issue(MEMBER_NAME),
    'an expired certificate': authority.issue(MEMBER_NAME, { isExpired: true }),
    'a revoked certificate': authority.issue(MEMBER_NAME, { isRevoked: true }),
    'a certificate for servers only': authority.issue(MEMBER_NAME, { isOnlyForServers: true }),
    // The host is an address, so that the store makes no DNS query.
    'a certificate for another host': authority.issue(MEMBER_NAME, { hosts: ['127.0.0.9'] }),
    'a certificate with another common name': authority.issue('another'),
  };
}

async function accepts(url: string, tls: TlsOptions, isGrpc: boolean): Promise<boolean> {
  const options = { tls, timeoutMs: TIMEOUT_MS };
  if (!isGrpc) return sendHttp(urlAt('/version', url, tls), options).then(Boolean, () => false);
  using client = new RawClient(url, tls);
  const call = client.start('Status', '{}', options);
  await call.ended;
  return !isDisturbed(call);
}

/** The proxy accepts only a certificate without a common name as its own. */
async function withProxy(
  cluster: RunningCluster,
  authority: CertificateAuthority,
  { directory, signal }: PartContext,
): Promise<RunningCluster> {
  const { cert, key } = authority.issue('');
  const contents = {
    cert,
    key,
    cacert: authority.cert,
    'cert-file': cert,
    'key-file': key,
    'trusted-ca-file': authority.cert,
    'client-crl-file': authority.revocationList(),
  };
  for (const [name, content] of Object.entries(contents))
    await writeFile(resolve(directory, name), content);
  const flags = Object.keys(contents).map((name) => `--${name}=${resolve(directory, name)}`);
  return startProxy(cluster, { ...cluster.program!('m1'), signal, flags });
}

async function recordListeners(
  condition: string,
  recording: Recording,
  context: PartContext,
): Promise<void> {
  const { makeCluster, directory, signal } = context;
  const wanted = Object.entries({ ...configurations[condition], '--listen-metrics-urls': URL });
  await requireFlag(context, wanted[0]![0]);
  const allowed = await context.allowed(wanted.map(([name]) => name));
  const authority = new CertificateAuthority();
  const certificates = certificatesOf(authority);
  const listFile = resolve(directory, 'revoked.crl');
  await mkdir(directory, { recursive: true });
  await writeFile(listFile, authority.revocationList());
  using ports = new PortReservation();
  const values = new Map<string, string>();
  for (const [flag, value] of wanted.filter(([name]) => allowed.includes(name)))
    values.set(
      flag,
      value === URL
        ? `https://127.0.0.1:${(await ports.take(1))[0]}`
        : value === LIST
          ? listFile
          : value,
    );
  const flags = [...values].map((pair) => pair.join('='));
  const options = { ...quickCluster(1), authority, tls: true, certifiedUser: 'root', flags };
  const [help] = (await flagChoicesOf(context))!.helpTexts;
  const hasProxy = values.has('--client-cert-auth') && help!.includes('grpc-proxy');
  const member = await (await makeCluster(directory, options)).start(signal);
  let cluster = member;
  try {
    if (hasProxy) cluster = await withProxy(member, authority, context);
    const { clientUrl } = member.members()[0]!;
    const listeners = [
      ['the gRPC listener', clientUrl, true],
      ['the HTTP listener', values.get('--listen-client-http-urls') ?? clientUrl, false],
      ['the peer listener', member.peerUrl('m1'), false],
      ['the metrics listener', values.get('--listen-metrics-urls'), false],
      ['the gRPC proxy', hasProxy && cluster.members()[0]!.clientUrl, true],
    ] as const;
    for (const [subject, url, isGrpc] of listeners) {
      if (!url) continue;
      for (const [form, certificate] of Object.entries(certificates)) {
        const probe = () => accepts(url, clientTlsOf(authority.cert, certificate), isGrpc);
        // A listener may open a little after the member is ready.
        const limitMs = certificate === certificates['a valid certificate'] ? TIMEOUT_MS : 0;
        const outcome = (await pollUntil(probe, { limitMs, signal })) ? 'served' : 'denied';
        if (recording.addCrashOf(cluster, `connect to ${subject} with ${form}`, subject))
          throw new MemberCrash('a member crashed');
        recording.add({
          kind: 'certificate',
          subject,
          form,
          conditions: [condition],
          seen: { outcome },
        });
      }
    }
  } finally {
    await cluster[Symbol.asyncDispose]();
  }
}

export const certificateParts: readonly Part[] = Object.keys(configurations).map((condition) => ({
  name: `certificates ${condition}`,
  record: (recording, context) => recordListeners(condition, recording, context),
}));
