/**
 * The store of the kill, lag and memory tests: the reference, unless CHAOS_TARGET names another.
 * `chooseRuntime.ts` has set CHAOS_RUNTIME and built the image before the tests load this file.
 *
 * `{ image }` makes `withCluster` start each member as a Testcontainers `GenericContainer`, in
 * `chaos/cluster/targets/containers/memberContainer.ts`. `{ binary }` and `{}` start local
 * processes.
 */
import type { ClusterOptions } from '../api';
import { REFERENCE_BYTES_MAX } from '../stage/memory';
import { LOCAL_ETCD_IMAGE, REFERENCE_IMAGE } from '../cluster/targets/containers/images';

function storeOf(target: string, isContainer: boolean): ClusterOptions {
  const [, kind, reference] = /^(\w+):(.+)$/.exec(target) ?? [];
  if (kind === 'image') return { image: reference! };
  if (kind === 'etcd') return { binary: reference! };
  if (target === 'etcd') return isContainer ? { image: LOCAL_ETCD_IMAGE } : { binary: 'etcd' };
  // Set the reference store's memory cap explicitly, since an image gets a higher default.
  return isContainer ? { image: REFERENCE_IMAGE, memoryBytesMax: REFERENCE_BYTES_MAX } : {};
}

const { CHAOS_TARGET, CHAOS_RUNTIME } = process.env;

export const store: ClusterOptions = storeOf(
  CHAOS_TARGET || 'reference',
  CHAOS_RUNTIME === 'container',
);

/**
 * The same store for power failures, which containers cannot have. The reference store therefore
 * runs as local processes. Any other image stays one, and its test is skipped with that reason.
 */
export const storeWithPower: ClusterOptions =
  store.image === REFERENCE_IMAGE ? { fileCalls: true } : { ...store, fileCalls: true };

/** Ends the title of a test, so that its result says what has run the members. */
export function runtimeOf({ image }: ClusterOptions): string {
  return image ? '(Testcontainers)' : '(local processes)';
}

export const runtime: string = runtimeOf(store);
