/** A row is not blamed for what a freeze of the machine has done to its attempt. */
import { stageAt } from '../../stage/testing';
import { VirtualMachine } from '../../testing/virtualMachine';
import { Attempts } from './attempts';
import { Late, RequestFailed } from './assertions';
import type { RowContext } from './rowContext';
import { Validation } from './validation';

it.each([
  [0, 'wrong'],
  [1, 'works'],
  [Infinity, 'notTested'],
])('after %d freezes, a row whose first attempt fails is %s', async (freezes, result) => {
  using machine = new VirtualMachine();
  await using stage = await machine.run(stageAt(1, 'test'));
  let count = 0;
  const run = (): Promise<void> => {
    const isFrozen = ++count <= freezes;
    if (isFrozen) machine.freeze(35_000);
    return isFrozen || count === 1 ? Promise.reject(new Error('expired')) : Promise.resolve();
  };
  expect(await machine.run(new Attempts(stage, 'puts').run({ run, source: '' }))).toMatchObject({
    result,
  });
});

it('a row that the machine was too busy for is tried again alone', async () => {
  using machine = new VirtualMachine();
  await using stage = await machine.run(stageAt(1, 'test'));
  jest.spyOn(stage, 'running', 'get').mockReturnValue([]);
  let count = 0;
  const run = (): Promise<undefined> => {
    if (++count > 3) return Promise.resolve(undefined);
    machine.freeze(35_000);
    return Promise.reject(new RequestFailed({ code: 'notFound', error: 'lease not found' }));
  };
  const validation = new Validation(stage, new Attempts(stage, 'puts'));
  await machine.run(validation.run([{ run } as never]));
  expect([...validation.outcomes.values()]).toMatchObject([{ result: 'works' }]);
});

it('a row that the machine is too busy for makes the table incomplete', async () => {
  using machine = new VirtualMachine();
  await using stage = await machine.run(stageAt(1, 'test'));
  jest.spyOn(stage, 'running', 'get').mockReturnValue([]);
  const run = (): Promise<void> => {
    machine.freeze(35_000);
    return Promise.reject(new Error('expired'));
  };
  const validation = new Validation(stage, new Attempts(stage, 'puts'));
  await machine.run(validation.run([{ run } as never]));
  expect(validation.outcomes.size).toBe(0);
  expect(validation.busyReason).toContain('too busy');
});

const failing = (code: RequestFailed['code'], error: string): Promise<void> =>
  Promise.reject(new RequestFailed({ code, error }));

it.each<[string, string, (ctx: RowContext) => Promise<void>]>([
  ['an internal error', 'wrong', () => failing('internal', 'index out of sync')],
  ['a missing feature', 'unsupported', () => failing('unknown', 'sorting is not supported')],
  ['an error in its set-up', 'notTested', (ctx) => ctx.setUp(failing('internal', 'no disk'))],
  ['a set-up that the store lacks', 'notTested', (ctx) => ctx.setUp(failing('unimplemented', ''))],
  ['an event that never comes', 'noResponse', () => Promise.reject(new Late())],
])('a row with %s has the result %s', async (_, result, run) => {
  using machine = new VirtualMachine();
  await using stage = await machine.run(stageAt(1, 'test'));
  jest.spyOn(stage, 'running', 'get').mockReturnValue([]);
  const validation = new Validation(stage, new Attempts(stage, 'puts'));
  await machine.run(validation.run([{ run } as never]));
  expect([...validation.outcomes.values()]).toMatchObject([{ result }]);
});

it.each([
  ['x...', false, 0],
  ['xy..', false, 0],
  ['xx', false, 1],
  ['x..x', false, 1],
  ['x', true, 1],
])('a row with the mismatches %s, concurrent: %s, keeps %i', async (runs, isConcurrent, count) => {
  using machine = new VirtualMachine();
  await using stage = await machine.run(stageAt(1, 'test'));
  jest.spyOn(stage, 'running', 'get').mockReturnValue([]);
  const marks = Array.from(runs);
  const run = () => {
    const how = marks.shift()!;
    const mismatches = how === '.' ? [] : [{ field: how, topic: [], how }];
    return Promise.resolve({ result: 'works', mismatches });
  };
  const validation = new Validation(stage, { run } as never);
  await machine.run(validation.run([{ isConcurrent } as never]));
  expect([...validation.outcomes.values()][0]!.mismatches).toHaveLength(count);
  expect(marks).toEqual([]);
});
