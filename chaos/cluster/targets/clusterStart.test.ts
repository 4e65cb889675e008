/** Tests the error message of a cluster that does not become ready. */
import { untilReady } from './clusterStart';

type Running = Parameters<typeof untilReady>[0];

/** Returns the start error for members that each report the given leader id or error. */
async function errorOf(
  members: Readonly<Record<string, bigint | string>>,
  hasLeader = true,
): Promise<string> {
  const running = {
    capabilities: new Set(hasLeader ? ['leader'] : []),
    description: { target: 'my store', how: '', memberCount: Object.keys(members).length },
    access: {},
    assertNoneExited: () => undefined,
    assertNotStuck: () => undefined,
    members: () => Object.keys(members).map((name) => ({ name })),
    leader: () => Promise.resolve(undefined),
    status: (name: string) => {
      const response = members[name]!;
      if (typeof response === 'string') return Promise.reject(new Error(response));
      return Promise.resolve({ leaderId: response });
    },
  } as unknown as Running;
  const hint = '`leader: false`, if it has none';
  const failure = untilReady(running, { limitMs: 0 }, hint).then(() => new Error('ready'));
  return (await failure.catch((error: Error) => error)).message;
}

it('a start timeout names the unresponsive members and those without a leader', async () => {
  expect(await errorOf({ m1: 0n, m2: 'connection refused', m3: 0n })).toBe(
    'waited 0 ms for 3 members of my store to be ready: m2 is unresponsive (connection refused); ' +
      'm1 and m3 respond but report no leader: `leader: false`, if it has none',
  );
});

it('a store that never elects leaders is ready as soon as all members respond', async () => {
  expect(await errorOf({ m1: 0n }, false)).toBe('ready');
  expect(await errorOf({ m1: 0n, m2: 'silent' }, false)).toBe(
    'waited 0 ms for 2 members of my store to be ready: m2 is unresponsive (silent)',
  );
});
