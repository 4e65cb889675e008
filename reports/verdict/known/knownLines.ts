/** Formats the known.yaml entries that reports suggest and `--update-known` adds. */
import { crc32 } from 'node:zlib';

import type { Finding, Size } from '../../../models/check';
import { findingKinds } from '../../../models/findingKinds';
import { joinedBounds } from './bounds';

/** An entry of known.yaml. It names a finding, a check or a release. A bare id may be either. */
export interface KnownFailure {
  /** The signature of a finding, or the id of its upstream issue. It has no wildcards. */
  readonly finding?: string;
  /** The signatures of the other failures that the report has listed under that finding. */
  readonly also?: readonly string[] | undefined;
  /** For a change of the record: the checksums of the facts that it accepts. Default: any. */
  readonly facts?: readonly string[] | undefined;
  /** For a leak or for memory: the measured size, of which it accepts twice. Default: any. */
  readonly size?: Size | undefined;
  /** For a leak: the functions in which it may be allocated. Default: any. */
  readonly allocations?: readonly string[] | undefined;
  /** A release such as `etcd 3.7.5`, whose listed defects it accepts. */
  readonly release?: string;
  /** The id of a check, as in `result.json`; `*` matches any text. Its key is `check`. */
  readonly promise?: string;
  readonly reason: string;
  /** The last day on which the entry applies: `2027-03-31`. Without it, it never expires. */
  readonly until?: string | undefined;
  /** Restricts the entry to this target. Default: all targets. */
  readonly target?: string | undefined;
  /** Where it stands, if it was read from a file. */
  readonly file?: string;
  readonly line?: number;
}

/** The keys of an entry, in the order in which they are written. It has one of the first three. */
export const entryFields = [
  'finding',
  'check',
  'release',
  'reason',
  'until',
  'target',
  'also',
  'facts',
  'size',
  'allocations',
] as const;

/** The types of known.yaml. They have their own file so that they do not depend on `yaml`. */
export class KnownFailuresError extends Error {
  override readonly name = 'KnownFailuresError';
}

/** The limit of known.yaml, as it is written and with its aliases expanded. */
export const KNOWN_BYTES_MAX = 262_144;

const EXPIRY_DAYS = 90;
const DAY_MS = 86_400_000;

/**
 * Returns the signature as written in known.yaml. Runs stored by older versions can have a whole
 * sentence as the signature, including the request that crashes the store; it is hashed.
 */
export function storedSignature(signature: string): string {
  if (signature.length <= 40 || !signature.includes(' ')) return signature;
  return `stored:${crc32(signature).toString(16).padStart(8, '0')}`;
}

export function today(): string {
  return new Date().toISOString().slice(0, 10);
}

/** Returns the expiry date of an entry created at `time`; undefined if `time` is invalid. */
export function expiryDateFrom(time: string | undefined): string | undefined {
  const expiryMs = Date.parse(time ?? '') + EXPIRY_DAYS * DAY_MS;
  return Number.isNaN(expiryMs) ? undefined : new Date(expiryMs).toISOString().slice(0, 10);
}

/** Returns the `reason` for known.yaml. It omits crashing requests, as the file is committed. */
export function reasonFor(finding: Finding): string {
  const { kind, title, crash, counts } = finding;
  if (crash === undefined)
    return kind === 'lost' && counts?.['lost'] ? findingKinds.lost.failureTitle : title;
  const place = crash.function ?? crash.line;
  return `${findingKinds.crash.failureTitle}${place === undefined ? '' : ` in ${place}`}`;
}

export function yamlScalar(text: string): string {
  return /^\w(?:[\w./#+@:-]*\w)?$/.test(text) ? text : JSON.stringify(text);
}

/**
 * Returns the entries that accept all of these, under the name and the reason of the first. That is
 * a single entry, unless they have several leaks.
 */
export function joinedEntries(all: readonly KnownFailure[]) {
  const [first] = all;
  const [, ...also] = new Set(all.flatMap((one) => [one.finding!, ...(one.also ?? [])]));
  const facts = [...new Set(all.flatMap((one) => one.facts ?? []))];
  const entries: readonly KnownFailure[] = first
    ? joinedBounds(all).map((bounds) => ({ ...first, also, facts, ...bounds }))
    : [];
  return { entries, knownYaml: entries.map(knownLine) };
}

/** Returns each field of an entry as `name: value`. */
export function fieldsOf(entry: Partial<KnownFailure>): readonly string[] {
  const amounts = Object.entries(entry.size ?? {}).map((pair) => pair.join(': '));
  const values = { ...entry, check: entry.promise, size: amounts.sort() };
  return entryFields.flatMap((name) => {
    const { [name]: value = [] } = values;
    if (typeof value === 'string') return `${name}: ${yamlScalar(value)}`;
    if (value.length === 0) return [];
    return name === 'size'
      ? `size: { ${value.join(', ')} }`
      : `${name}: [${value.map(yamlScalar).join(', ')}]`;
  });
}

export function knownLine(entry: KnownFailure): string {
  return `- { ${fieldsOf(entry).join(', ')} }`;
}
