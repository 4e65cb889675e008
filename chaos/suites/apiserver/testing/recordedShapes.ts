/**
 * The request shapes (RPC and fields set) that real API servers were seen to send. The test that
 * needs `KUBE_APISERVER` lists any other shapes that another version sends.
 */

const txn = (guard: string, success: string, failure = ' failure[requestRange{key}]'): string =>
  `txn compare[key ${guard}]${failure} success[${success}]`;
const PUT = 'requestPut{key value}';
const LEASED_PUT = 'requestPut{key lease value}';

/** Recorded from Kubernetes 1.37.2 in two minutes of normal work, on a store with RangeStream. */
const shapesOf137 = [
  'compact revision',
  'leaseGrant TTL',
  'range countOnly key rangeEnd',
  'range key',
  'range key limit',
  'rangeStream key limit rangeEnd',
  'rangeStream key limit rangeEnd revision',
  'rangeStream key rangeEnd',
  'rangeStream key rangeEnd revision',
  'status',
  txn('modRevision=0', PUT, ''),
  txn('modRevision=0', LEASED_PUT, ''),
  txn('modRevision=0', PUT),
  txn('modRevision=0', LEASED_PUT),
  txn('modRevision=N', PUT),
  txn('modRevision=N', LEASED_PUT),
  txn('modRevision=N', 'requestDeleteRange{key}'),
  txn('version=0', PUT),
  txn('version=N', PUT),
  'watch createRequest{key prevKv progressNotify rangeEnd startRevision} (hasleader)',
  'watch createRequest{key prevKv rangeEnd startRevision} (hasleader)',
  'watch createRequest{key startRevision}',
  'watch progressRequest{} (hasleader)',
];

/** Request shapes of Kubernetes before 1.37, which uses Range for lists and size estimates. */
const olderShapes = [
  'range key keysOnly rangeEnd',
  'range key limit rangeEnd',
  'range key limit rangeEnd revision',
  'range key rangeEnd',
  'range key rangeEnd revision',
];

/** The watch cache of 1.38, according to its source. */
const shapesOf138 = ['watch createRequest{key progressNotify rangeEnd startRevision} (hasleader)'];

export const kubernetesShapes: readonly string[] = [...shapesOf138, ...shapesOf137, ...olderShapes];

/** The key ranges in that recording. None spans two resources. */
export const kubernetesRanges: readonly string[] = [
  'one key',
  'a resource',
  'a namespace',
  'the rest of a resource',
  'the rest of a namespace',
  'compact_rev_key',
];

/**
 * Shapes that the recording lacks. Kubernetes' storage code sends the first two for a single
 * object, and etcd's client the last one when a watch ends while its stream has others.
 */
export const unrecordedShapes: readonly string[] = [
  'range key limit revision',
  'watch createRequest{key prevKv startRevision} (hasleader)',
  'watch cancelRequest{} (hasleader)',
];
