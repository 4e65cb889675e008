/** Tests how `crucible serve` parses flag values that are written for etcd. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serveCommand } from './commands/serve';
import { tlsOf } from './serveSecurity';

/** Reads flags without starting a member. */
function parseFlags(...flags: readonly string[]): Record<string, unknown> {
  const command = serveCommand()
    .exitOverride()
    .configureOutput({ writeErr: () => undefined });
  command.parseOptions([...flags]);
  return command.opts();
}

const booleanFlags = [
  ['--client-cert-auth', 'clientCertAuth'],
  ['--peer-client-cert-auth', 'peerClientCertAuth'],
  ['--strict-reconfig-check', 'strictReconfigCheck'],
  ['--experimental-initial-corrupt-check', 'experimentalInitialCorruptCheck'],
] as const;

describe.each(booleanFlags)('the boolean flag %s', (flag, key) => {
  it('accepts the same boolean values as Go', () => {
    for (const text of ['1', 't', 'T', 'true', 'TRUE', 'True']) {
      expect(parseFlags(`${flag}=${text}`)).toMatchObject({ [key]: true });
    }
    for (const text of ['0', 'f', 'F', 'false', 'FALSE', 'False']) {
      expect(parseFlags(`${flag}=${text}`)).toMatchObject({ [key]: false });
    }
    expect(parseFlags(flag, '--name', 'n1')).toMatchObject({ [key]: true, name: 'n1' });
    // Unlike etcd, `crucible serve` also accepts the value as a separate argument.
    expect(parseFlags(flag, 'false')).toMatchObject({ [key]: false });
  });

  it.each(['yes', 'tRUE', '2', ''])('rejects "%s" and names the flag', (text) => {
    expect(() => parseFlags(`${flag}=${text}`)).toThrow(
      new RegExp(`'${flag} .*'${text}' is invalid. It must be true or false`),
    );
  });
});

it.each([
  ['--quota-backend-bytes=8589934592', { quotaBackendBytes: 8 * 2 ** 30 }],
  ['--quota-backend-bytes=8_589_934_592', { quotaBackendBytes: 8 * 2 ** 30 }],
  ['--quota-backend-bytes=0x200000000', { quotaBackendBytes: 8 * 2 ** 30 }],
  ['--quota-backend-bytes=-1', { quotaBackendBytes: -1 }],
  // The largest value that etcd accepts, which means no limit in practice.
  ['--quota-backend-bytes=9223372036854775807', { quotaBackendBytes: Number.MAX_SAFE_INTEGER }],
  ['--max-request-bytes=10485760', { maxRequestBytes: 10 * 2 ** 20 }],
  ['--snapshot-count=0', { snapshotCount: 10_000 }],
  ['--experimental-corrupt-check-time=1h30m', { experimentalCorruptCheckTime: 5_400_000 }],
  ['--experimental-corrupt-check-time=0s', { experimentalCorruptCheckTime: 0 }],
  ['--experimental-corrupt-check-time=0', { experimentalCorruptCheckTime: 0 }],
  ['--experimental-corrupt-check-time=1.5h', { experimentalCorruptCheckTime: 5_400_000 }],
  ['--auto-compaction-retention=1h', { autoCompactionRetention: '1h' }],
])('serve parses the etcd flag: %s', (flag, expected) => {
  expect(parseFlags(flag)).toMatchObject(expected);
});

it.each([
  ['--quota-backend-bytes=8X', 'a whole number of bytes'],
  ['--quota-backend-bytes=', 'a whole number of bytes'],
  ['--quota-backend-bytes=1.5', 'a whole number of bytes'],
  ['--heartbeat-interval=0ms', 'a whole number greater than 0'],
  ['--snapshot-count=-1', 'a whole number greater than 0'],
  ['--experimental-corrupt-check-time=60', 'a duration with its unit'],
  ['--experimental-corrupt-check-time=-1h', 'a duration with its unit'],
])('serve rejects the invalid value in: %s', (flag, expected) => {
  expect(() => parseFlags(flag)).toThrow(expected);
});

describe('a trusted CA file', () => {
  let directory: string;
  let file: string;
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-flags-'));
    writeFileSync((file = join(directory, 'some.pem')), 'PEM');
  });
  afterAll(() => rmSync(directory, { recursive: true }));

  it.each([undefined, true, false])('enforces client certificates (flag: %s)', (auth) => {
    const client = { certFile: file, keyFile: file, clientCertAuth: auth };
    const peer = { peerCertFile: file, peerKeyFile: file, peerClientCertAuth: auth };
    const options = {
      ...client,
      ...peer,
      trustedCaFile: file,
      peerTrustedCaFile: file,
    };
    expect(tlsOf(options as never, '', [])).toMatchObject({ clientCertAuth: true });
    expect(tlsOf(options as never, 'peer-', [])).toMatchObject({ clientCertAuth: true });
  });

  it('is required by --client-cert-auth', () => {
    const files = { certFile: file, keyFile: file, peerCertFile: file, peerKeyFile: file };
    expect(tlsOf(files, '', [])).toMatchObject({ clientCertAuth: false });
    expect(() => tlsOf({ ...files, clientCertAuth: true }, '', [])).toThrow(
      '--client-cert-auth needs --trusted-ca-file',
    );
    expect(() => tlsOf({ ...files, peerClientCertAuth: true }, 'peer-', [])).toThrow(
      '--peer-client-cert-auth needs --peer-trusted-ca-file',
    );
  });
});
