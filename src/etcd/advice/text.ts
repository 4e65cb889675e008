/** Formats sizes, counts, durations and commands for display. */
import { plural } from '../../base/helpers/words';
import type { MemoryParts } from './memory';

/** Labels of the memory components, in display order. */
export const partNames: Readonly<Record<keyof MemoryParts, string>> = {
  log: 'Raft log',
  garbage: 'Go GC overhead',
  index: 'key index',
  watchers: 'watches',
  peers: 'peer connections',
  pages: 'database pages',
  rest: 'other',
};

const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'] as const;

export function bytesText(bytes: number): string {
  let size = Math.max(0, bytes);
  let unit = 0;
  while (size >= 1_000 && unit < units.length - 1) {
    size /= 1_024;
    unit++;
  }
  return `${size < 10 && unit > 0 ? size.toFixed(1) : Math.round(size)} ${units[unit]}`;
}

/** Formats a count with thousands separators: `105,001`. */
export function countText(count: number): string {
  return String(Math.round(count)).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** Formats a count with its noun: `1 key`, `105,001 keys`. */
export function amountText(count: number, noun: string): string {
  return `${countText(count)} ${plural(Math.round(count), noun)}`;
}

export function durationText(seconds: number): string {
  if (seconds < 100) return `${Math.round(seconds)} s`;
  if (seconds < 6_000) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.round(seconds / 3_600)} h`;
  return `${countText(seconds / 86_400)} days`;
}

const KEY_LENGTH_MAX = 200;

/** Quotes a key for a sentence. */
export function keyText(key: string): string {
  return JSON.stringify(key.length > KEY_LENGTH_MAX ? `${key.slice(0, KEY_LENGTH_MAX)}…` : key);
}

/** How etcdctl reaches a cluster that has TLS or authentication. */
export interface EtcdctlAccess {
  /** Flags for certificates and the user, quoted for a shell. They never contain a password. */
  readonly flags: readonly string[];
  readonly hasTls: boolean;
}

/** etcdctl's default of 5 s is too short to compact or defragment a large database. */
export const LONG_TIMEOUT = '--command-timeout=5m';

/** Builds an etcdctl command that the user can paste. */
export function etcdctl(urls: readonly string[], words: string, access?: EtcdctlAccess): string {
  const list = urls
    .map((url) => (access?.hasTls ? url.replace(/^http:/, 'https:') : url))
    .join(',');
  // A shell would expand the brackets of an IPv6 address.
  const endpoints = list.includes('[') ? `'${list}'` : list;
  return ['etcdctl', `--endpoints=${endpoints}`, ...(access?.flags ?? []), words].join(' ');
}
