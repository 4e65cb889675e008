/** After all faults are healed, a store must respond again. */

import fc from 'fast-check';

import { kv } from '../../models';
import { linearizable, NoEvidence, type Environment, type NodeStart } from '.';
import { propertyFailureOf } from './testing';

const common = { model: kv(), operations: { get: fc.constant('x') }, seed: 1, numRuns: 200 };

/** A single node that ignores requests for `warmUpTicks` after a restart. */
function nodes(warmUpTicks: number, firstWarmUpTicks = 0) {
  const start = ({ saved }: NodeStart<true>) => {
    let ticksLeft = saved === undefined ? firstWarmUpTicks : warmUpTicks;
    return {
      step: () => undefined,
      tick: () => void ticksLeft--,
      request: (_: unknown, id: number) =>
        ticksLeft > 0 ? undefined : { saved: true as const, answers: [{ id }] },
    };
  };
  return { count: 1, start };
}

describe('the progress check', () => {
  it('is on by default for nodes, and tolerates a slow recovery', async () => {
    await linearizable({ ...common, nodes: nodes(300) });
    const stuck = { ...common, nodes: nodes(Infinity), diagram: false as const };
    const { message, plan } = await propertyFailureOf(linearizable(stuck));
    expect(message).toMatch(/^no progress: "get" did not succeed within 1000 ms after all faults/);
    expect(plan.faults).toHaveLength(1);
    await linearizable({ ...stuck, progress: false });
    await linearizable({ ...stuck, faults: { permanent: () => undefined } });
  });

  it('blames no fault for a store that never responds', async () => {
    const run = linearizable({ ...common, nodes: nodes(Infinity, Infinity), shrinks: false });
    await expect(run).rejects.toThrow(NoEvidence);
    await expect(run).rejects.toThrow('no response even without faults');
  });

  it('retries after a fault that came after the last operation, if it is required', async () => {
    const start = ({ sleep }: Environment) => {
      const store = {
        isDown: false,
        get: () => (store.isDown ? Promise.reject(new Error('down')) : sleep(5).then(() => null)),
      };
      return store;
    };
    type Store = ReturnType<typeof start>;
    const inject = (store: Store) => {
      store.isDown = true;
    };
    const heal = (store: Store) => {
      store.isDown = false;
    };
    const faults = [{ fault: 'stop', at: 2, for: 99 }];
    const examples = [{ operations: [{ f: 'get', argument: 'x' }], faults }];
    const test = { ...common, start, examples, numRuns: 1 };
    await linearizable({ ...test, faults: { stop: { inject } } });
    await linearizable({ ...test, faults: { stop: { inject, heal } }, progress: true });
    const stuck = linearizable({ ...test, faults: { stop: { inject } }, progress: true });
    await expect(stuck).rejects.toThrow(/^no progress: .*; last error: down\n/);
  });

  it('also works in real time', async () => {
    let isDown = false;
    const client = () => ({ get: () => (isDown ? Promise.reject(new Error('down')) : null) });
    const inject = () => {
      isDown = true;
    };
    const examples = [{ operations: [{ f: 'get', argument: 'x' }], faults: [{ fault: 'stop' }] }];
    const test = { ...common, client, examples, numRuns: 1, shrinks: false, progress: true };
    await linearizable({ ...test, faults: { stop: { inject, heal: () => (isDown = false) } } });
    const stuck = linearizable({ ...test, faults: { stop: { inject } }, eventuallyMs: 0 });
    await expect(stuck).rejects.toThrow('no progress: "get"');
  });
});
