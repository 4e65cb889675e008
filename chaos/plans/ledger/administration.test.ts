import type { Expectation, Testbed } from './testbed';
import { administer, type Registry } from './administration';

/** Runs the changes on a store that responds to `responseCount` of them. */
async function administered(responseCount: number, isStub = false) {
  const store = { names: ['root'] };
  const change = (names: string[]) => {
    if (!isStub) store.names = names;
    return Promise.resolve({ type: responseCount-- > 0 ? 'ok' : 'info' });
  };
  const registry = {
    what: 'roles',
    nameOf: (number: number) => `r${number}`,
    add: (name: string) => () => change([...store.names, name]),
    remove: (name: string) => () => change(store.names.filter((other) => other !== name)),
    list: () => Promise.resolve({ type: 'ok', value: store.names }),
  } as unknown as Registry;
  const checks: Expectation[] = [];
  const testbed = {
    stage: { names: ['m1'] },
    ledger: { rounds: [], write: () => Promise.resolve({ type: 'ok' }) },
    expectOnce: (check: Expectation) => checks.push(check),
    served: (_: number, send: () => unknown) => send(),
  } as unknown as Testbed;
  return { outcome: await administer(testbed, 0, registry), store, checks };
}

it.each([
  [9, ['root', 'r4'], undefined],
  [9, ['root'], 'lost:roles'],
  [9, ['r3', 'r4'], 'lost:roles'],
  [2, ['root'], undefined],
  [2, ['r1'], undefined],
  [2, ['r0'], 'lost:roles'],
])('after %d acknowledged changes, the list %j gives %s', async (count, names, signature) => {
  const { store, checks } = await administered(count);
  store.names = names;
  expect((await checks[0]!(0))?.finding.signature).toBe(signature);
});

it('a store that ignores the changes even without a fault is not accused of a loss', async () => {
  expect(await administered(9, true)).toMatchObject({ outcome: { type: 'fail' }, checks: [] });
});
