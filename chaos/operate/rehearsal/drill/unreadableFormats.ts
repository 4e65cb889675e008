/** Recognizes the files that may hold a backup, but in a format that a drill cannot open. */
import { deflateRawSync } from 'node:zlib';

interface UnreadableFormat {
  /** Matches the beginning of the file, with one character for each byte. */
  readonly magic: RegExp;
  /** Completes the words "it is". */
  readonly what: string;
  /** The command that makes it readable, if one is usual. */
  readonly command?: string;
}

/* oxlint-disable no-control-regex -- Binary formats begin with control characters. */
const formats: readonly UnreadableFormat[] = [
  { magic: /^(?:Salted__|U2FsdGVkX1)/, what: 'encrypted with OpenSSL', command: 'openssl enc -d' },
  {
    magic: /^(?:age-encryption\.org\/|-----BEGIN AGE ENCRYPTED)/,
    what: 'encrypted with age',
    command: 'age -d',
  },
  {
    // A binary message begins with a session key, for a public key or for a passphrase.
    magic: /^(?:-----BEGIN PGP MESSAGE|(?:\x84.|\x85..|\xc1..?)[\x03\x06]|[\x8c\xc3].[\x04-\x06])/s,
    what: 'encrypted with OpenPGP',
    command: 'gpg -d',
  },
  {
    magic: /^(?:-----BEGIN (?:CMS|PKCS7)|0.{1,5}\x06\t\*\x86H\x86\xf7\r\x01\x07\x03)/s,
    what: 'encrypted with CMS',
    command: 'openssl cms -decrypt',
  },
  { magic: /^\{\s*"data": ?"ENC\[/, what: 'encrypted with SOPS', command: 'sops -d' },
  { magic: /^\$ANSIBLE_VAULT;/, what: 'an Ansible vault', command: 'ansible-vault decrypt' },
  { magic: /^RCLONE\0\0/, what: 'encrypted with rclone', command: 'rclone copy' },
  { magic: /^7z\xbc\xaf'\x1c/, what: 'a 7-Zip archive', command: '7z x' },
  { magic: /^Rar!\x1a\x07/, what: 'a RAR archive', command: 'unrar x' },
  { magic: /^(?:07070[127]|\xc7q)/, what: 'a cpio archive', command: 'cpio -i' },
  { magic: /^LZIP\x01/, what: 'compressed with lzip', command: 'lzip -d' },
  { magic: /^\x89LZO\0/, what: 'compressed with lzop', command: 'lzop -d' },
  { magic: /^\xff\x06\0\0(?:sNaPpY|S2sTwO)/, what: 'compressed with Snappy or S2' },
  { magic: /^x[\x01\x9c\xda]/, what: 'compressed with zlib', command: 'pigz -dz' },
  {
    magic: /^(?![\da-f\r\n]{512})[A-Za-z\d+/\r\n]{512}/,
    what: 'encoded in base64',
    command: 'base64 -d',
  },
];
/* oxlint-enable no-control-regex */

/** These formats look random too, but never hold a backup. */
const DOCUMENT = /^(?:%PDF-|\x89PNG|\xff\xd8\xff|GIF8)/;
/** A key or a signature is random, but smaller than any compressed snapshot. */
const OPAQUE_BYTES_MIN = 512;
const SIGNATURE_NAME = /\.(?:sig|sign|p7s|der|p12|pfx|jks)$/;
const OPAQUE_RATIO_MIN = 0.95;

/** Encrypted and compressed data cannot be compressed further, whatever its format. */
function isOpaque(head: Buffer): boolean {
  if (head.length < OPAQUE_BYTES_MIN) return false;
  return deflateRawSync(head).length >= OPAQUE_RATIO_MIN * head.length;
}

export function unreadableText(what: string, command?: string): string {
  const how = command === undefined ? '' : `, as with "${command}",`;
  return (
    `it is ${what}, which a drill cannot read. Decrypt or unpack it${how} into a private folder ` +
    'before the drill, and name that folder'
  );
}

/** Says what a file with this beginning is and how to open it; undefined if it hides no backup. */
export function whyUnreadable(name: string, head: Buffer): string | undefined {
  const start = head.toString('latin1', 0, 1_024);
  const format = formats.find(({ magic }) => magic.test(start));
  if (SIGNATURE_NAME.test(name) || DOCUMENT.test(start)) return undefined;
  if (format !== undefined) return unreadableText(format.what, format.command);
  return isOpaque(head)
    ? unreadableText('encrypted or compressed in an unknown format')
    : undefined;
}
