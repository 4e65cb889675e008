/** Feeds the calls of a store to an queue, and looks at the faults that it chooses. */
import { Random } from '../../time/random';
import { VisitQueue, type VisitQueueOptions } from './visitQueue';
import { nameOfVisit } from './visit';

type Call = readonly [point: string, unsynced?: Record<string, number>];

const append: readonly Call[] = [['write:log:sync'], ['sync:log:write', { 'append:log': 3 }]];
const growth: readonly Call[] = [['truncate:db:sync'], ['sync:db:truncate', { 'truncate:db': 1 }]];

function sweep(
  callsOf: (run: number) => readonly Call[],
  options: Partial<VisitQueueOptions> = {},
) {
  const defaults = { faults: ['power'], model: 'journal', rounds: 1, exclude: [] } as const;
  const random = new Random('1');
  const queue = new VisitQueue({ ...defaults, isStart: false, random, ...options }, new Map());
  const visits: string[] = [];
  for (let run = 0; !queue.isDone; run += 1) {
    let choice: ReturnType<VisitQueue['choose']>;
    for (const [i, [point, counts = {}]] of callsOf(run).entries()) {
      const unsynced = () => new Map(Object.entries(counts));
      const pendingCall = { point, file: point.split(':')[1]!, isFirst: i === 0, unsynced };
      queue.see(pendingCall, true);
      if ((choice = queue.choose(pendingCall))) break;
    }
    if (choice) visits.push(nameOfVisit(choice.visit));
    queue.endRun(choice?.key, false);
  }
  return { visits, queue };
}

describe('the agenda of a sweep', () => {
  it('tears an append first, and comes to the plain calls last', () => {
    expect(sweep(() => append).visits).toEqual([
      'power@append:log=3-',
      'power@append:log',
      'power@append:log=1-1',
      'power:write:log:sync',
      'power:sync:log:write',
    ]);
  });

  it('makes every visit once in each round', () => {
    const { queue } = sweep(() => append, { rounds: 3 });
    expect([...queue.passes.values()]).toEqual([3, 3, 3, 3, 3]);
  });

  it('visits a call that first appears late, as often as it needs', () => {
    const { visits, queue } = sweep((run) => (run % 200 === 199 ? growth : append));
    expect(visits.filter((name) => name.includes('db'))).toHaveLength(3);
    expect(queue.missed).toEqual([]);
  });

  it('strikes a call that comes only once, and reports what it could not do there', () => {
    const { visits, queue } = sweep((run) => (run === 99 ? growth : append), {
      faults: ['kill', 'error'],
    });
    expect(visits).toContain('kill:truncate:db:sync');
    expect(queue.missed).toContainEqual({ point: 'truncate:db:sync', fault: 'error' });
  });

  it('loses what was unsynced before the work first, except in excluded files', () => {
    const old = { 'create:log': 1, 'append:debug': 1 };
    const { visits } = sweep((run) => (run === 0 ? [['write:log:sync', old]] : append), {
      exclude: ['debug'],
    });
    expect(visits[0]).toBe('power@create:log');
  });
});
