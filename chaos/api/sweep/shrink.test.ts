import type { Failure } from './report';
import { shrink } from './shrink';
import type { Visit } from './visit';

function failureOf(visits: readonly Visit[]): Failure {
  const injections = visits.map((visit) => ({
    visit,
    members: [],
    call: undefined,
    states: new Map(),
  }));
  return { injections, kind: 'lost' } as unknown as Failure;
}

/** Shrinks an I/O error that always fails. A kill in its place fails only the first few times. */
function shrinkWith(killFailures: number): Promise<Failure> {
  let kills = 0;
  const run = (visits: readonly Visit[]) => {
    const fails = visits[0]!.fault === 'error' || kills++ < killFailures;
    return Promise.resolve(fails ? failureOf(visits) : undefined);
  };
  return shrink(failureOf([{ fault: 'error', point: 'sync:log:write' }]), {
    run,
    canGoOn: () => true,
  });
}

it.each([
  [0, 'error', 'complete'],
  [1, 'error', 'partial'],
  [2, 'kill', 'complete'],
])('if a kill fails %d times, the cause is the %s', async (killFailures, fault, shrinking) => {
  expect(await shrinkWith(killFailures)).toMatchObject({
    injections: [{ visit: { fault } }],
    shrinking,
  });
});
