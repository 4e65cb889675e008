/**
 * Groups keys into kinds, such as all secrets of Kubernetes. A kind is identified by its prefix.
 *
 * Keys are strings of bytes here, with one character from 0 to 255 for each byte.
 */

/** A custom resource has its API group before its kind. OpenShift has its own root. */
const KUBERNETES_KIND =
  /^\/(?:registry|(?:kubernetes|openshift)\.io)\/(?:[a-z\d-]+(?:\.[a-z\d-]+)+\/)?([a-z\d]+)\//;
/** Many applications keep all their keys under one root, so a kind has up to two segments. */
const OTHER_KIND = /^\/?(?:[^/:]{1,100}[/:]){1,2}/;
/** A healthy cluster may delete all of these objects between a backup and its drill. */
const shortLivedKinds: ReadonlySet<string> = new Set([
  'certificatesigningrequests',
  'challenges',
  'controllerrevisions',
  'endpointslices',
  'events',
  'jobs',
  'leases',
  'masterleases',
  'orders',
  'pipelineruns',
  'pods',
  'replicasets',
  'resourceclaims',
  'taskruns',
  'volumeattachments',
  'workflows',
]);

/** Returns the prefix of a key's kind; undefined if the key has no separator. */
export function kindOf(key: string): string | undefined {
  return (KUBERNETES_KIND.exec(key) ?? OTHER_KIND.exec(key))?.[0];
}

/** Only such a prefix may be shown: it names a type, while any other may hold a user's data. */
export function isKubernetesKind(prefix: string): boolean {
  return KUBERNETES_KIND.test(prefix);
}

export function isShortLived(prefix: string): boolean {
  return shortLivedKinds.has(KUBERNETES_KIND.exec(prefix)?.[1] ?? '');
}
