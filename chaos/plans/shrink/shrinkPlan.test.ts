/** Each attempt needs a cluster, so the shrinker must try the most promising candidates first. */
import { leavesOf, op } from '../../../src/history';
import { stateNamed } from '../../../src/base/disk/crashState';
import { restart, type Plan, type Step } from '../format/plan';
import { shrinkPlan, type ShrinkOptions } from './shrinkPlan';

type Steps = readonly Step[];

const compact: Step = { f: 'compact', value: { revision: 9, physical: true } };

async function shrunk(
  steps: Steps,
  fails: (steps: Steps) => boolean,
  options: Partial<ShrinkOptions> = {},
) {
  let attempts = 0;
  const attempt = (plan: Plan) => {
    attempts += 1;
    return Promise.resolve(fails(plan.steps) ? plan : undefined);
  };
  const plan = await shrinkPlan({ cluster: { members: 1 }, steps }, attempt, {
    sizes: [1],
    ...options,
  });
  return { steps: plan.steps, attempts };
}

it('a loss of data shrinks to a put and a kill', async () => {
  const isLoss = (steps: Steps) => /put.*kill/.test(steps.map(({ f }) => f).join());
  const found = [compact, op.put('a', ''), compact, op.put('b', '1'), compact, ...restart];
  expect((await shrunk(found, isLoss)).steps.map(({ f }) => f)).toEqual(['put', 'kill']);
});

it("a fault that only leads to the runner's own request gives way to that request", async () => {
  const isMade = (steps: Steps) => steps.some(({ f }) => f === 'tamper' || f === 'defragment');
  const found = [op.put('a', '1'), { f: 'tamper' } as const];
  const request = { f: 'defragment' } as const;
  expect((await shrunk(found, isMade, { request })).steps).toEqual([request]);
  // The request alone says nothing about a failure that needs the fault.
  const needsFault = (steps: Steps) => steps.some(({ f }) => f === 'tamper');
  expect((await shrunk(found, needsFault, { request })).steps).toEqual([{ f: 'tamper' }]);
});

it('the failing request is tried alone first', async () => {
  const found = [op.put('a', '1'), ...restart, op.put('b', '1'), compact];
  const { steps, attempts } = await shrunk(found, (some) => some.includes(compact));
  expect(steps).toEqual([compact]);
  expect(attempts).toBeLessThanOrEqual(2);
});

it('a transaction shrinks to the one option that causes the failure', async () => {
  const inner = op.range('b', { end: 'c', limit: 2, keysOnly: true });
  const found = op.txn({ success: [op.put('c', '7'), op.txn({ failure: [inner] })] });
  const { steps } = await shrunk([found, compact], (some) =>
    JSON.stringify(some).includes('limit'),
  );
  expect(steps).toEqual([op.range('a', { limit: 2 })]);
});

it('a streamed read loses the options that its failure does not need', async () => {
  const found = { ...op.range('a', { limit: 2, keysOnly: true }), f: 'rangeStream' } as const;
  const { steps } = await shrunk([found], (some) => JSON.stringify(some).includes('limit'));
  expect(steps).toEqual([{ ...found, value: { limit: 2 } }]);
});

it.each([0, 137, 299])(
  'a transaction of 300 operations shrinks in halves to number %i',
  async (at) => {
    const success = Array.from({ length: 300 }, (_, i) =>
      i === at ? op.delete('a') : op.range('a'),
    );
    const deletes = (steps: Steps) =>
      steps.some((step) => step.f === 'txn' && leavesOf(step).some(({ f }) => f === 'delete'));
    const { steps, attempts } = await shrunk([op.txn({ success })], deletes);
    expect(steps).toEqual([op.txn({ success: [op.delete('a')] })]);
    expect(attempts).toBeLessThan(35);
  },
);

describe('the fault of a step', () => {
  const unsynced = new Map([
    ['rename:db', 1],
    ['append:log', 4],
    ['write:db', 9],
  ]);
  const fault = { f: 'power', call: 'sync', state: 'rename:db,append:log,write:db' } as const;
  const faultIn = ([step]: Steps) => (step && 'fault' in step ? step.fault : undefined);
  const shrunkFault = async (fails: (steps: Steps) => boolean) =>
    faultIn(
      (await shrunk([{ f: 'defragment', fault }], fails, { unsyncedIn: () => unsynced })).steps,
    );

  it('is removed if the failure does not need it', async () => {
    expect(await shrunkFault((steps) => steps.length > 0)).toBeUndefined();
  });

  it('becomes a plain kill if that is enough', async () => {
    expect(await shrunkFault((steps) => faultIn(steps) !== undefined)).toEqual({ f: 'kill' });
  });

  it('keeps only the one page of its crash state that matters', async () => {
    const losesPage = (steps: Steps): boolean => {
      const own = faultIn(steps);
      const losses = own && 'state' in own ? stateNamed(own.state)!.losses : [];
      return losses.some(
        ({ label, first, last }) => label === 'append:log' && first <= 2 && last >= 2,
      );
    };
    expect(await shrunkFault(losesPage)).toEqual({ f: 'power', state: 'append:log=2-2' });
  });
});

it('large amounts shrink to less than twice what the failure needs', async () => {
  const plan = {
    cluster: { members: 1, keys: 25_000 },
    steps: [{ ...op.put('a', '1'), times: 900 }],
  };
  const fails = ({ cluster, steps }: typeof plan) =>
    cluster.keys > 100 && steps.some(({ times }) => times > 30);
  const shrunk = await shrinkPlan(
    plan,
    (one) => Promise.resolve(fails(one as typeof plan) ? one : undefined),
    { sizes: [1] },
  );
  expect(shrunk).toMatchObject({ cluster: { keys: 125 }, steps: [{ times: 45 }] });
});
