/** A step with thousands of requests can take minutes, so it must not outlast the run. */
import { Background } from './background';
import { BulkLeases } from './bulkLeases';
import { Scene } from './scene';

it.each([
  ['keys', (scene: Scene) => new Background(scene).fill(10_000, 100)],
  ['leases', (scene: Scene) => new BulkLeases(scene).grant(100, [0])],
])('a case makes no more %s once the run is stopped', async (_, step) => {
  const stop = new AbortController();
  const sendAs = jest.fn(() => {
    stop.abort(new Error('stopped'));
    return Promise.resolve({ type: 'served', value: { TTL: 1n } });
  });
  const cluster = { members: () => [], unexpectedExits: () => [] };
  const sender = { sendAs, leases: { noteGrant: jest.fn() } };
  const scene = new Scene(cluster as never, sender as never, stop.signal, 1_000);
  await expect(step(scene)).rejects.toThrow('stopped');
  expect(sendAs).toHaveBeenCalledTimes(1);
});
