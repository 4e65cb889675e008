/**
 * A store may confirm concurrent watch creations in any order, so only one may be in flight.
 * Otherwise two watches get mixed up, and the store is blamed for events that were not requested.
 */
import { Server, ServerCredentials, type ServerDuplexStream } from '@grpc/grpc-js';
import { checkWatches } from '../../../../models';
import {
  WatchCreateRequest_FilterType,
  WatchService,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from '../../../../src/api';
import type { WatchLog } from '../../../../src/history';
import { Random } from '../../../time/random';
import { wholeStoreScope } from '../../../cluster/targets/storeScope';
import { waitFor } from '../../../time/wait';
import { WatchClients } from './watchClients';

const keys = ['a', 'b', 'c', 'd'];
/** How long the stub store collects watch creations before it confirms them. */
const CONFIRM_DELAY_MS = 20;

type Creation = Pick<WatchCreateRequest, 'key' | 'filters'> & { readonly id: bigint };

/** A stub store that confirms pending creations newest first, each with one event for its key. */
class ReorderingStore {
  /** Peak number of pending watch creations; `perStream` is the peak of watches on a stream. */
  pendingPeak = 0;
  perStream = 0;
  private readonly server = new Server();

  async start(): Promise<string> {
    const watch = (call: ServerDuplexStream<WatchRequest, WatchResponse>): void => {
      let pending: Creation[] = [];
      let nextId = 0n;
      call.on('data', ({ requestUnion }: WatchRequest) => {
        if (requestUnion?.$case !== 'createRequest') return;
        pending.push({ id: nextId++, ...requestUnion.value });
        this.pendingPeak = Math.max(this.pendingPeak, pending.length);
        this.perStream = Math.max(this.perStream, Number(nextId));
        if (pending.length > 1) return;
        setTimeout(() => {
          const batch = pending.reverse();
          pending = [];
          for (const creation of batch) call.write(responseOf(creation, true));
          for (const creation of batch) call.write(responseOf(creation, false));
        }, CONFIRM_DELAY_MS);
      });
      call.on('error', () => undefined);
      call.on('end', () => call.end());
    };
    this.server.addService(WatchService, { watch });
    return new Promise((resolve, reject) => {
      const credentials = ServerCredentials.createInsecure();
      this.server.bindAsync('127.0.0.1:0', credentials, (error, port) => {
        if (error === null) resolve(`http://127.0.0.1:${port}`);
        else reject(error);
      });
    });
  }

  close(): void {
    this.server.forceShutdown();
  }
}

/** Builds the confirmation of a creation, or an event that the watch requested. */
function responseOf({ id: watchId, key, filters }: Creation, created: boolean): WatchResponse {
  const type = filters.includes(WatchCreateRequest_FilterType.NOPUT) ? 1 : 0;
  const kv = {
    key,
    value: Buffer.from('1'),
    lease: 0n,
    createRevision: 50_000n,
    modRevision: 50_000n,
    version: 1n,
  };
  return {
    watchId,
    created,
    canceled: false,
    compactRevision: 0n,
    cancelReason: '',
    fragment: false,
    header: { clusterId: 1n, memberId: 1n, revision: 50_000n, raftTerm: 1n },
    events: created ? [] : [{ type, kv, prevKv: undefined }],
  };
}

it('WatchClients creates several watches per stream, but only one at a time', async () => {
  const store = new ReorderingStore();
  const clientUrl = await store.start();
  const logs: WatchLog[] = [];
  const clients = new WatchClients({
    members: [{ name: 'm1', clientUrl, pid: undefined, state: 'running' }],
    access: {},
    scope: wholeStoreScope,
    keys,
    random: new Random('creations'),
    count: 6,
    clock: () => 0,
    record: (log) => logs.push(log),
  });
  try {
    await waitFor(() => logs.length > 30 || undefined, {
      what: 'watches',
      limitMs: 30_000,
    });
  } finally {
    await clients.stop();
    clients.close();
    store.close();
  }
  const filter = checkWatches(logs, undefined).find(({ rule }) => rule === 'watch-filter');
  expect(filter?.violation?.message).toBeUndefined();
  expect(store.pendingPeak).toBe(1);
  expect(store.perStream).toBeGreaterThan(1);
});
