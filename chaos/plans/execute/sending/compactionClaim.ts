/**
 * Claims a round of compaction as a Kubernetes API server does: it reads `compact_rev_key`, watches
 * it, and writes it if its version is unchanged.
 *
 * Stores treat that key specially, so it gets no prefix and the model does not follow it. A plan
 * shows whether the requests are served, and what they do to the objects and their watches.
 */
import type { EtcdClient, RequestOptions, RequestOutcome } from '../../../../src/etcd/client';
import { COMPACTION_KEY, compactionClaim } from '../../../../src/etcd/kubernetes/compactor';

export async function claimCompaction(
  client: EtcdClient,
  options: RequestOptions,
): Promise<RequestOutcome<unknown>> {
  const read = await client.range({ key: COMPACTION_KEY }, options);
  if (read.type !== 'ok') return read;
  const { endpoint = 0 } = options;
  // An API server only logs the end of this watch.
  const stream = client.watch(
    { onResponse: () => undefined, onEnd: () => undefined },
    { endpoint },
  );
  stream.create({ key: COMPACTION_KEY, revision: read.revision });
  // Revision 0 is that of an API server's first round, and lets no store compact.
  const claim = compactionClaim(read.value.kvs[0]?.version ?? 0, 0);
  return client.send(claim, options).finally(() => stream.close());
}
