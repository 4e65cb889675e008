/**
 * Turns the ways in which users name a store into the `kind:argument` form of `--target`.
 *
 * Invariants: an address only ever becomes `endpoints:`, the target that is safe on a live cluster.
 * A file is run only if it is named like an etcd binary. Every other guess is an error that shows
 * the corrected command.
 */
import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { packageDirectory } from '../../base/runtime/packageDirectory';
import { closest } from '../usage/names';
import { Mistake, replacing } from '../usage/mistake';

export const TARGET_FORMS =
  'reference, etcd, etcd:PATH, etcd:OLD,NEW, image:REF, cluster:FILE or endpoints:URL,URL';

const kinds = ['reference', 'etcd', 'image', 'cluster', 'endpoints'];
const kindSynonyms: ReadonlyMap<string, string> = new Map([
  ['docker', 'image'],
  ['container', 'image'],
  ['binary', 'etcd'],
  ['file', 'cluster'],
  ['url', 'endpoints'],
]);

const CLIENT_PORT = 2379;
const PORT_MAX = 65_535;
const ENDPOINT = /^(?:https?:\/\/)?(?:\[[^\]\s]+\]|[^/\s:@]+):(\d+)\/?$/;
/** Matches text that is meant as an address, even if it is not a valid one. */
const ADDRESS = /^(?:\w+:\/\/|localhost\b|\d+\.\d+\.\d+\.\d|\[|[^/]*:\d{2,}\/?$|\d{4,5}$)/;
const ETCD_BINARY = /^etcd(?:[-_.]?v?\d.*|-(?:old|new|main))?$/;

/** Guesses the endpoint that a malformed one stands for. */
function endpointMeantBy(text: string): string | undefined {
  if (/^unixs?:/.test(text)) return undefined;
  if (/^:?\d+$/.test(text)) return `127.0.0.1:${text.replace(':', '')}`;
  const scheme = /^https?:\/\//i.exec(text)?.[0].toLowerCase() ?? '';
  const host = text.replace(/^\w+:\/*(?=\/)\//, '').replace(/\/.*/, '');
  const meant = `${scheme}${host}${/:\d+$/.test(host) ? '' : `:${CLIENT_PORT}`}`;
  return isEndpoint(meant) ? meant : undefined;
}

function isEndpoint(text: string): boolean {
  return Number(ENDPOINT.exec(text)?.[1]) <= PORT_MAX;
}

function itemsOf(list: string): readonly string[] {
  return list.split(/[,\s]+/).filter((item) => item !== '');
}

/** Splits a list of endpoints, with or without `endpoints:`. @throws Mistake for a bad one. */
export function endpointsIn(text: string): readonly string[] {
  const prefix = /^endpoints:(?!\d+(?:,|$))/.exec(text)?.[0] ?? '';
  const urls = itemsOf(text.slice(prefix.length));
  if (urls.some((url) => url.includes('@'))) {
    // The message omits the endpoint, since it may contain a password.
    throw new Mistake('an endpoint cannot contain a user; pass --user NAME:PASSWORD instead');
  }
  const malformed = urls.length === 0 ? '' : urls.find((url) => !isEndpoint(url));
  if (malformed === undefined) return urls;
  const message = `endpoint "${malformed}" is not host:port, http://host:port or https://host:port`;
  const meant = urls.map((url) => (isEndpoint(url) ? url : endpointMeantBy(url)));
  if (urls.length === 0 || meant.includes(undefined)) throw new Mistake(message);
  // Keep the prefix for hosts such as `etcd`, which would otherwise be read as a kind of target.
  throw new Mistake(message, replacing(text, prefix + meant.join(',')));
}

/** Returns the target in its `kind:argument` form. @throws Mistake if `text` names no target. */
export function canonicalTarget(text: string): string {
  if (text === 'reference' || text === 'etcd') return text;
  const [, kind = '', argument = ''] = /^(\w+):(.+)$/s.exec(text) ?? [];
  if (kind === 'endpoints') return `endpoints:${endpointsIn(text).join(',')}`;
  if (kinds.includes(kind) && kind !== 'reference') {
    rejectMisplacedArgument(text, kind, argument);
    return text;
  }
  const hasKind = argument !== '' && !/^(?:\/\/|\d+(?:[,/\s]|$)|.*@.*:\d+$)/.test(argument);
  if (!hasKind && /^[^:]*\.(?:ya?ml|json)$/.test(text)) return `cluster:${text}`;
  if (!hasKind && isAddressList(text)) return `endpoints:${endpointsIn(text).join(',')}`;
  if (!hasKind && text.split(',').every(isEtcdBinary)) return `etcd:${text}`;
  const meant = hasKind ? kindMeantBy(kind, argument) : targetMeantBy(text);
  const message = `unknown target "${text}"; expected ${TARGET_FORMS}`;
  throw meant === undefined ? new Mistake(message) : new Mistake(message, replacing(text, meant));
}

function isAddressList(text: string): boolean {
  const isImage = /^[\w.-]+(?::\d+)?\/[^,]*:/.test(text);
  return !isImage && itemsOf(text).some((item) => ADDRESS.test(item));
}

function isDirectory(path: string): boolean {
  return existsSync(`${path}/.`);
}

/** Whether the text is the path of an etcd binary, and not an image such as `bitnami/etcd`. */
function isEtcdBinary(path: string): boolean {
  const isPath = /^\.{0,2}\//.test(path) || (path.includes('/') && existsSync(path));
  return isPath && ETCD_BINARY.test(basename(path)) && !isDirectory(path);
}

/** Rejects `etcd:2379` and `etcd:http://...`, which would look for a binary of that name. */
function rejectMisplacedArgument(text: string, kind: string, argument: string): void {
  if ([argument, argument.split(',')[0]!].some(existsSync)) return;
  const isHost = /^\d+(?:[,/]|$)/.test(argument);
  if (isHost || /^https?:\/\//.test(argument) || (kind !== 'image' && ADDRESS.test(argument))) {
    const meant = `endpoints:${isHost ? text : argument}`;
    throw new Mistake(
      `"${text}" looks like the address of a live cluster, but "${kind}:" does not take an address`,
      replacing(text, meant),
    );
  }
  if (kind === 'etcd' && /^v?\d+\.\d+(?:\.\d+)?$/.test(argument)) {
    throw new Mistake(
      `crucible does not download etcd ${argument}; name its binary (etcd:PATH) or its image ` +
        '(image:REF)',
    );
  }
}

function kindMeantBy(kind: string, argument: string): string | undefined {
  const meant = kindSynonyms.get(kind) ?? closest(kind, kinds);
  if (meant === 'reference') return meant;
  return meant === undefined ? `image:${kind}:${argument}` : `${meant}:${argument}`;
}

function targetMeantBy(text: string): string | undefined {
  if (text === '') return undefined;
  if (existsSync(join(text, 'cluster.yaml'))) return `cluster:${join(text, 'cluster.yaml')}`;
  if (existsSync(join(text, 'etcd'))) return `etcd:${text.replace(/\/$/, '')}/etcd`;
  if (isDirectory(text) || /etcd[cu]tl$/.test(text)) return undefined;
  if (existsSync(text) || /^[./~]/.test(text))
    return `etcd:${text.includes('/') ? '' : './'}${text}`;
  if (/^\w.*[/:]./.test(text)) return `image:${text}`;
  const stores = readdirSync(join(packageDirectory(), 'chaos', 'stores'));
  const names = stores.map((file) => basename(file, '.yaml'));
  const name = closest(text, ['reference', 'etcd']);
  if (name !== undefined) return name;
  const store = names.findLast((one) => `${one}-`.startsWith(`${text}-`));
  if (store !== undefined) return `cluster:${store}`;
  return /\.[a-z]/.test(text) ? `${text}:${CLIENT_PORT}` : undefined;
}
