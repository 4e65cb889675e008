import { op } from '../../../src/history';
import { classifyMissed } from './probes';

it.each([
  [16, 'lost'],
  [17, 'stale'],
])('an overwrite at 17 with the same value, later read at %i, is %s', async (mod, fate) => {
  const trial = {
    store: { members: ['m1'] },
    sent: [{ f: 'restart' }],
    send: ({ key }: { key: string }) => ({
      type: 'ok',
      value: { kvs: [{ key, value: 'a', mod }] },
    }),
  };
  const missed = new Map([['a', { value: 'a', mod: 17 }]]);
  expect(await classifyMissed(trial as never, 0, op.range('a'), missed)).toBe(fate);
});
