/** Formats the known.yaml entries that reports suggest and `--update-known` adds. */
import { crc32 } from 'node:zlib';

import type { Finding } from '../../../models/check';
import { findingKinds } from '../../../models/findingKinds';

/** A known failure from known.yaml. It names a `finding` or a check; a bare id is tried as both. */
export interface KnownFailure {
  /** The signature of a finding, or the id of its upstream issue. It has no wildcards. */
  readonly finding?: string;
  /** The id of a check, as in `result.json`; `*` matches any text. */
  readonly promise?: string;
  readonly reason: string;
  /** The last day on which the entry applies: `2027-03-31`. Without it, it never expires. */
  readonly until?: string;
  /** Restricts the entry to this target. Default: all targets. */
  readonly target?: string;
}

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

export function knownLine({ finding = '', reason, until, target }: KnownFailure): string {
  const targetField = target === undefined ? '' : `, target: ${yamlScalar(target)}`;
  const otherFields = `reason: ${yamlScalar(reason)}, until: ${until}${targetField}`;
  return `- { finding: ${yamlScalar(finding)}, ${otherFields} }`;
}
