/**
 * Reads the certificates and the user for a live cluster from etcdctl's variables.
 *
 * Invariant: they never choose an endpoint here, and a flag takes precedence over its variable.
 */
import { listed } from '../../base/helpers/words';
import { noteCredentials } from '../../base/runtime/secrets';
import { printWarning } from '../output';

type Access = Readonly<Partial<Record<'cacert' | 'cert' | 'key' | 'user' | 'password', string>>>;

/** These would change how etcdctl connects, but have no counterpart here. */
const unsupportedVariables = [
  'ETCDCTL_INSECURE_SKIP_TLS_VERIFY',
  'ETCDCTL_DISCOVERY_SRV',
  'ETCDCTL_CA_FILE',
  'ETCDCTL_CERT_FILE',
  'ETCDCTL_KEY_FILE',
];

const addressOf = (url: string): string => url.trim().replaceAll(/^\w+:\/\/|\/$/g, '');
export const variableOf = (option: string): string => `ETCDCTL_${option.toUpperCase()}`;

/** The credentials of one cluster must not go to another over a connection without TLS. */
function areForOtherCluster(urls: readonly string[], endpoints: string | undefined): boolean {
  if (!endpoints || urls.every((url) => url.startsWith('https://'))) return false;
  const addresses = endpoints.split(',').map(addressOf);
  return !urls.some((url) => addresses.includes(addressOf(url)));
}

/** Returns the values that variables add to the flags, and prints which variables those are. */
export function accessFromVariables(urls: readonly string[], flags: Access): Access {
  const { env } = process;
  if (env['ETCDCTL_USER']) noteCredentials(['--user', env['ETCDCTL_USER']]);
  const offered = (['cacert', 'cert', 'key', 'user'] as const).filter(
    (option) => flags[option] === undefined && env[variableOf(option)],
  );
  const isForOther = areForOtherCluster(urls, env['ETCDCTL_ENDPOINTS']);
  // etcdctl would ask for a missing password, and it too uses no TLS for an http:// endpoint.
  const hasPassword = flags.password !== undefined || env['ETCDCTL_USER']?.includes(':');
  const isPlain = urls.every((url) => url.startsWith('http://'));
  const used = offered.filter(
    (option) => !isForOther && (option === 'user' ? hasPassword : !isPlain),
  );
  const ignored = [
    ...offered.filter((option) => !used.includes(option)).map(variableOf),
    ...unsupportedVariables.filter((name) => env[name]),
  ];
  const reason = isForOther ? ', since ETCDCTL_ENDPOINTS names another cluster' : '';
  const notes = [
    used.length > 0 && `Using ${listed(used.map(variableOf))}.`,
    ignored.length > 0 && `Ignoring ${listed(ignored)}${reason}.`,
  ].filter(Boolean);
  if (notes.length > 0) printWarning(`note: ${notes.join(' ')}`);
  return Object.fromEntries(used.map((option) => [option, env[variableOf(option)]]));
}
