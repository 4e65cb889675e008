/**
 * Generates a CA for one run, and the certificates of its members and clients. Node can sign but
 * not create them, so the few X.509 structures needed are encoded here (DER, RFC 5280).
 */
import { generateKeyPairSync, randomBytes, sign, type KeyObject } from 'node:crypto';
import { isIPv4 } from 'node:net';

/** Paths of the PEM files as a member sees them. All members share one certificate. */
export interface TlsPaths {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

/** PEM-encoded certificates and keys. */
export interface RunCertificates {
  /** The CA that clients and members trust. */
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  /** Client certificate that logs in as `user` without a password, if a user was given. */
  readonly client?: { readonly cert: string; readonly key: string };
}

/** The common name of the certificate that all members share. */
export const MEMBER_NAME = 'crucible member';
const DAY_MS = 24 * 60 * 60 * 1_000;
/** Days for which a certificate is valid before and after now, for long runs and clock jumps. */
const VALID_DAYS = 30;

const tags = {
  boolean: 0x01,
  integer: 0x02,
  bits: 0x03,
  octets: 0x04,
  object: 0x06,
  text: 0x0c,
  time: 0x18,
  sequence: 0x30,
  set: 0x31,
} as const;

/** The DER-encoded object identifiers (OIDs) that the certificates use. */
const ecdsaWithSha256 = derObjectId('2a8648ce3d040302');
const commonName = derObjectId('550403');
const serverAndClient = [derObjectId('2b06010505070301'), derObjectId('2b06010505070302')];
const extensions = {
  keyUsage: '551d0f',
  names: '551d11',
  constraints: '551d13',
  purpose: '551d25',
};

export interface IssueOptions {
  /** The host names and addresses for which it is valid. Default: those of the loopback. */
  readonly hosts?: readonly string[];
  readonly isExpired?: boolean;
  /** Whether it is on the CA's revocation list. */
  readonly isRevoked?: boolean;
  readonly isOnlyForServers?: boolean;
}

const CA_NAME = 'crucible authority';
const loopback = ['127.0.0.1', 'localhost'];
const algorithm = der(tags.sequence, ecdsaWithSha256);

export class CertificateAuthority {
  /** The CA's own certificate. */
  readonly cert: string;
  private readonly keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  private readonly revokedSerials: Buffer[] = [];

  constructor(private readonly now = Date.now()) {
    const constraint = der(tags.sequence, der(tags.boolean, Buffer.from([0xff])));
    this.cert = this.certificate(CA_NAME, this.keys.publicKey, {}, [
      extension(extensions.constraints, constraint),
      // The key may sign certificates and revocation lists.
      extension(extensions.keyUsage, der(tags.bits, Buffer.from([1, 0x06]))),
    ]);
  }

  issue(name: string, options: IssueOptions = {}): Pick<RunCertificates, 'cert' | 'key'> {
    const { hosts = loopback, isOnlyForServers } = options;
    const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const altNames = hosts.map((host) =>
      isIPv4(host)
        ? der(0x87, Buffer.from(host.split('.').map(Number)))
        : der(0x82, Buffer.from(host)),
    );
    const purposes = isOnlyForServers ? serverAndClient.slice(0, 1) : serverAndClient;
    const cert = this.certificate(name, publicKey, options, [
      extension(extensions.names, der(tags.sequence, ...altNames)),
      extension(extensions.purpose, der(tags.sequence, ...purposes)),
    ]);
    return { cert, key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString() };
  }

  /** Returns the list as DER, the only encoding that every etcd release reads. */
  revocationList(): Buffer {
    const since = this.time(-VALID_DAYS);
    const entries = this.revokedSerials.map((serial) => der(tags.sequence, serial, since));
    const version = der(tags.integer, Buffer.from([1]));
    const validity = [since, this.time(VALID_DAYS)];
    return this.signed(
      version,
      algorithm,
      nameOf(CA_NAME),
      ...validity,
      der(tags.sequence, ...entries),
    );
  }

  private certificate(
    subject: string,
    publicKey: KeyObject,
    { isExpired, isRevoked }: IssueOptions,
    extensionList: readonly Buffer[],
  ): string {
    // The serial must be positive and full length, so its first byte is between 1 and 0x7f.
    const serial = der(tags.integer, Buffer.from([0x40]), randomBytes(15));
    if (isRevoked) this.revokedSerials.push(serial);
    const version = der(0xa0, der(tags.integer, Buffer.from([2])));
    const bytes = this.signed(
      version,
      serial,
      algorithm,
      nameOf(CA_NAME),
      der(tags.sequence, this.time(-VALID_DAYS), this.time(isExpired ? -1 : VALID_DAYS)),
      nameOf(subject),
      publicKey.export({ type: 'spki', format: 'der' }),
      der(0xa3, der(tags.sequence, ...extensionList)),
    );
    const lines = bytes
      .toString('base64')
      .match(/.{1,64}/g)!
      .join('\n');
    return `-----BEGIN CERTIFICATE-----\n${lines}\n-----END CERTIFICATE-----\n`;
  }

  private signed(...fields: readonly Buffer[]): Buffer {
    const content = der(tags.sequence, ...fields);
    const signature = sign('sha256', content, this.keys.privateKey);
    return der(tags.sequence, content, algorithm, der(tags.bits, Buffer.from([0]), signature));
  }

  private time(daysFromNow: number): Buffer {
    return derTime(this.now + daysFromNow * DAY_MS);
  }
}

/** Generates the certificates of a run. `hosts` are member addresses in addition to loopback. */
export function makeCertificates(
  now = Date.now(),
  user?: string,
  hosts: readonly string[] = [],
  ca = new CertificateAuthority(now),
): RunCertificates {
  return {
    ca: ca.cert,
    ...ca.issue(MEMBER_NAME, { hosts: [...loopback, ...hosts] }),
    ...(user !== undefined && { client: ca.issue(user) }),
  };
}

function extension(id: string, value: Buffer): Buffer {
  return der(tags.sequence, derObjectId(id), der(tags.octets, value));
}

function nameOf(text: string): Buffer {
  const attribute = der(tags.sequence, commonName, der(tags.text, Buffer.from(text)));
  return der(tags.sequence, der(tags.set, attribute));
}

/** Encodes a GeneralizedTime such as `20261220081500Z`. */
function derTime(ms: number): Buffer {
  const text = new Date(ms).toISOString().replace(/\.\d+|[-:T]/g, '');
  return der(tags.time, Buffer.from(text));
}

function derObjectId(hex: string): Buffer {
  return der(tags.object, Buffer.from(hex, 'hex'));
}

function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.from([tag, ...lengthOf(content.length)]), content]);
}

function lengthOf(length: number): readonly number[] {
  if (length < 0x80) return [length];
  if (length < 0x100) return [0x81, length];
  return [0x82, length >> 8, length & 0xff];
}
