/** Responses that are correct given what earlier sequences did must not count as mismatches. */
import { EtcdClient } from '../../../src/client';
import { startGrpcServer } from '../../../src/reference/server/services';
import { SoloBackend } from '../../../src/reference/server/services/testing/soloBackend';
import { Sandbox } from './sandbox';
import { runSequence } from './sequence';
import type { SequenceStep } from './steps';
import type { SearchedStore } from './store';

const compact: SequenceStep = { f: 'compact', value: { revision: 1, physical: false } };

test('runSequence accepts a "compacted" error if the previous sequence compacted', async () => {
  const server = await startGrpcServer(new SoloBackend(), { host: '127.0.0.1', port: 0 });
  const client = new EtcdClient({ endpoints: [`127.0.0.1:${server.port}`] });
  const store: SearchedStore = { client, members: ['m1'], isOwn: true };
  try {
    for (const prefix of ['a/', 'b/']) {
      const sandbox = new Sandbox({ prefix, leaseBase: 0n, revisions: [1] });
      const { difference } = await runSequence(store, sandbox, [compact]);
      expect(difference).toBeUndefined();
    }
  } finally {
    client.close();
    await server.close();
  }
});
