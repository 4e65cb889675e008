/**
 * Takes a real API server through each of its ways to the store, so that a recording is complete.
 *
 * It makes every kind of call on ConfigMaps, which go through the watch cache, and on Events, which
 * bypass the cache and expire. An API server also chooses its requests by what the store supports.
 */
import { Stage } from '../../../stage';
import { NAMESPACE, type ApiClient, type Resource } from '../apiClient';
import { ApiServers } from '../apiServers';
import { startShapeStore, type ShapeStoreOptions } from './shapeStore';

const stores: readonly ShapeStoreOptions[] = [
  { version: '3.7.0' },
  { version: '3.6.0', hasStreams: false },
  { version: '3.5.0', hasStreams: false },
];
const resources = {
  configmaps: (value: string) => ({ data: { value } }),
  events: (message: string) => ({ message, involvedObject: { namespace: NAMESPACE } }),
};
const LIMIT_MS = 60_000;

/** Returns the sorted shapes of all requests that this `kube-apiserver` sends. */
export async function recordShapes(binary: string): Promise<readonly string[]> {
  const shapes = new Set<string>();
  for (const options of stores) {
    await using store = await startShapeStore({ ...options, userAgent: 'grpc-go' });
    await using stage = await Stage.open(store.target, { name: 'tour', seed: 'tour' });
    await using servers = new ApiServers(stage, binary);
    await servers.start();
    for (const [name, bodyOf] of Object.entries(resources))
      await visit(servers.clients[0]!, `/api/v1/namespaces/${NAMESPACE}/${name}`, bodyOf);
    // The cache of ConfigMaps has not seen the Events' revisions, so it must ask for progress.
    await servers.clients[0]!.list({});
    // The first compaction comes in the second round.
    await stage.becomesTrue(LIMIT_MS, () => store.shapes.has('compact revision'));
    for (const shape of store.shapes) shapes.add(shape);
  }
  return [...shapes].sort();
}

async function visit(
  client: ApiClient,
  path: string,
  bodyOf: (value: string) => object,
): Promise<void> {
  const object = (name: string, value: string) => ({ metadata: { name }, ...bodyOf(value) });
  let created: Resource | undefined;
  for (const name of ['a', 'b', 'c']) created = await client.send('POST', path, object(name, '1'));
  await client.send('PUT', `${path}/a`, object('a', '2'));
  // Only some resources let an update create an object.
  await client.send('PUT', `${path}/d`, object('d', '1')).catch(() => undefined);
  await client.send('GET', `${path}/a`);
  const version = `resourceVersion=${created!.metadata.resourceVersion}`;
  const selectors = ['', 'labelSelector=!absent', 'fieldSelector=metadata.name=a'];
  for (const selector of selectors)
    for (const start of ['', `${version}&resourceVersionMatch=Exact`])
      for (const limit of [0, 1]) await list(client, `${path}?${selector}`, start, limit);
  const starts = [
    '',
    version,
    'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true',
  ];
  // The watches end one after the other, so that the first ones leave a stream that is in use.
  const watches = selectors.flatMap((selector, i) =>
    starts.map((start) => `${path}?watch=true&timeoutSeconds=${i + 1}&${selector}&${start}`),
  );
  await Promise.all(watches.map((one) => watch(client, one)));
  await client.send('DELETE', `${path}/a`, {});
  await client.send('DELETE', path, {});
}

/** Reads a first page, and the rest both with and without a limit. */
async function list(client: ApiClient, path: string, start: string, limit: number): Promise<void> {
  const { continue: token } = (await client.send('GET', `${path}&${start}&limit=${limit}`))
    .metadata;
  for (const next of token ? [0, 1] : [])
    await client.send('GET', `${path}&continue=${encodeURIComponent(token!)}&limit=${next}`);
}

async function watch(client: ApiClient, path: string): Promise<void> {
  const signal = AbortSignal.timeout(LIMIT_MS);
  await (await client.openResponse('GET', path, undefined, signal)).toArray();
}
