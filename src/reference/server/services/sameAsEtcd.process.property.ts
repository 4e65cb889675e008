/** Checks that a member and a real etcd give identical responses and errors to random requests. */
import * as fc from 'fast-check';
import { etcdVersion } from '../../../etcd/client/testing/etcdProcess';
import { withProgram } from '../../../etcd/client/testing/withProgram';
import { EtcdPair } from './testing/etcdPair';
import { request, type RelativeRequest } from './testing/etcdRequests';
import { mutation, type Mutation } from './testing/wireMutations';

interface MutatedRequest {
  readonly make: RelativeRequest;
  readonly mutations: readonly Mutation[];
}

const withEtcd = withProgram(describe, 'etcd', ['--version']);

withEtcd(`a member and etcd ${etcdVersion()}`, () => {
  let pair: EtcdPair | undefined;

  afterAll(() => pair?.close());

  /** Sends the requests in order, and checks that both servers respond identically. */
  async function compareAll(requests: readonly MutatedRequest[]): Promise<void> {
    pair ??= await EtcdPair.start();
    try {
      await pair.reset();
      for (const { make, mutations } of requests) await pair.compare(make, mutations);
    } catch (error) {
      // The states may have diverged, so the next (shrunk) run starts with fresh servers.
      await pair.close();
      pair = undefined;
      throw error;
    }
  }

  const numRuns = Number(process.env['SAME_AS_ETCD_RUNS'] ?? 60);

  test('return the same responses to the same requests', async () => {
    const mutatedRequest = request.map((make) => ({ make, mutations: [] }));
    const requests = fc.array(mutatedRequest, { minLength: 1, maxLength: 30 });
    await fc.assert(fc.asyncProperty(requests, compareAll), { numRuns });
  });

  test('decode non-canonical protobuf encodings the same way', async () => {
    const mutations = fc.array(mutation, { maxLength: 2 });
    const mutatedRequest = fc.record({ make: request, mutations });
    const requests = fc.array(mutatedRequest, { minLength: 1, maxLength: 30 });
    await fc.assert(fc.asyncProperty(requests, compareAll), { numRuns });
  });
});
