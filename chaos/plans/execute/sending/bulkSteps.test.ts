/** A step with thousands of requests can take minutes, so it must not outlast the run. */
import { Background } from './background';
import { BulkLeases } from '../probing/bulkLeases';
import { Execution } from '../execution';

it.each([
  ['keys', (execution: Execution) => new Background(execution).fill(10_000, 100)],
  ['leases', (execution: Execution) => new BulkLeases(execution).grant(100, [0])],
])('a case makes no more %s once the run is stopped', async (_, step) => {
  const stop = new AbortController();
  const sendAs = jest.fn(() => {
    stop.abort(new Error('stopped'));
    return Promise.resolve({ type: 'served', value: { TTL: 1n } });
  });
  const cluster = { members: () => [], unexpectedExits: () => [] };
  const sender = { sendAs, client: { leftOut: () => undefined }, leases: { noteGrant: jest.fn() } };
  const execution = new Execution(cluster as never, sender as never, stop.signal, 1_000);
  await expect(step(execution)).rejects.toThrow('stopped');
  expect(sendAs).toHaveBeenCalledTimes(1);
});
