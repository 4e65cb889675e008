/** Five example protocols and their injected bugs, each tested with default settings. */

import fc from 'fast-check';

import { kv, register } from '../../models';
import {
  linearizable,
  type Member,
  type NodeStart,
  type PropertyOptions,
  type Request,
} from '../../src/property';
import { Chain, chainBugs } from './stores/chain';
import { Journal, journalBugs } from './stores/journal';
import { cacheBugs, LeasedCache } from './stores/leasedCache';
import { Paxos, paxosBugs } from './stores/paxos';
import {
  exampleRaft,
  membershipBugs,
  raftBugs,
  ExampleRaftNode,
  type ExampleRaftOptions,
  type SavedState,
} from './stores/raft';

export type SearchOptions = Pick<
  PropertyOptions<unknown, unknown>,
  'numRuns' | 'seed' | 'shrinks' | 'examples' | 'links' | 'report'
>;

export interface Protocol<Bug extends string = string> {
  readonly store: string;
  readonly bugs: readonly Bug[];
  test(bug: Bug | undefined, search: SearchOptions): Promise<void>;
}

const key = fc.constantFrom('x', 'y');

function protocol<Bug extends string>(
  store: string,
  bugs: readonly Bug[],
  test: Protocol<Bug>['test'],
): Protocol {
  return { store, bugs, test };
}

/** Routes each client to one fixed member. */
function routerTo<T extends { request(request: Request): unknown }>(members: readonly Member<T>[]) {
  return {
    request: (client: number, request: Request) =>
      members[client % members.length]!.ask(request.f, (member) => member.request(request)),
  };
}

/** Returns the `linearizable` options for the Raft store. */
export function raftTest(options: ExampleRaftOptions, size: { count: number; spares?: number }) {
  return {
    model: kv(),
    operations: { get: key, put: key },
    nodes: {
      ...size,
      start: (self: NodeStart<SavedState>) => new ExampleRaftNode(self, options),
      raft: exampleRaft,
    },
  };
}

export const chain = protocol('chain replication', chainBugs, (bug, search) =>
  linearizable({
    ...search,
    model: kv(),
    operations: { get: key, append: key },
    start: (environment) => new Chain(environment, bug),
    faults: { remove: { argument: fc.nat(2), inject: (store, id: number) => store.remove(id) } },
  }),
);

export const protocols: readonly Protocol[] = [
  protocol('Raft', raftBugs, (bug, search) =>
    linearizable({ ...search, ...raftTest({ bug }, { count: 3 }) }),
  ),
  // Use four voters: two single-voter changes yield disjoint majorities only from an even count.
  protocol('Raft, 4 voters and a spare', membershipBugs, (bug, search) =>
    linearizable({ ...search, ...raftTest({ bug }, { count: 4, spares: 1 }) }),
  ),
  chain,
  protocol('write-ahead log', journalBugs, (bug, search) =>
    linearizable({
      ...search,
      model: kv(),
      operations: { get: key, put: key, append: key },
      start: ({ members }) => routerTo(members<Journal>(1, (self) => new Journal(self, bug))),
      faults: { crash: true, tornWrites: true },
    }),
  ),
  protocol('caches with leases', cacheBugs, (bug, search) =>
    linearizable({
      ...search,
      model: kv(),
      operations: { get: key, put: key },
      start: ({ members }) =>
        routerTo(members<LeasedCache>(3, (self) => new LeasedCache(self, bug)).slice(1)),
      faults: { crash: true, oneWayPartition: true, clockJump: true },
    }),
  ),
  protocol('Paxos', paxosBugs, (bug, search) =>
    linearizable({
      ...search,
      model: register(),
      operations: { read: key, write: key },
      start: ({ members }) => routerTo(members<Paxos>(3, (self) => new Paxos(self, bug))),
      faults: { crash: true, partition: true },
    }),
  ),
];
