/** Helpers that use drawn clusters, settings and async nodes with the exported option types. */
import * as fc from 'fast-check';
import { models } from 'raft-crucible';
import { checkGoNode, linearizable } from 'raft-crucible/property';
import type {
  AsyncNode,
  Emit,
  GoNodeOptions,
  NodeOptions,
  NodesOptions,
  NodeStart,
  PropertyOptions,
  RaftOptions,
  Request,
  Self,
  Start,
  StoreOptions,
  ValueArbitrary,
} from 'raft-crucible/property';

type Message = { type: 'ping'; term: number };
type Saved = { term: number };
type Settings = { batch: number };
class Peer implements AsyncNode<Message, Saved> {
  term = 0;
  constructor(
    private self: NodeStart<Saved> & { emit: Emit<Message, Saved> },
    public batch = 1,
  ) {}
  async step(_message: Message) {}
  tick() {}
  request(_request: Request, id: number) {
    this.self.emit({ answers: [{ id, value: null }] });
  }
}
const key = fc.constantFrom('x', 'y');
const common = { model: models.kv(), operations: { get: key, put: key } };
const count = fc.integer({ min: 1, max: 5 });
const links = fc.constantFrom('ordered' as const, 'unordered' as const);
const settings = fc.record({ batch: fc.nat() });

// Arbitraries are accepted in annotated values.
const nodes: NodesOptions<Message, Saved, Peer> = { count, start: (self) => new Peer(self) };
const configured: NodesOptions<Message, Saved, Peer, Settings> = {
  count,
  start: ({ emit, settings, ...self }) => new Peer({ ...self, emit }, settings.batch),
};
const annotated: NodesOptions<Message, Saved, Peer> = {
  count: 3,
  start: (self: NodeStart<Saved> & { emit: Emit<Message, Saved> }) => new Peer(self),
};
const raft: RaftOptions<Message, Peer> = {
  stateOf: ({ term }) => ({
    term,
    isLeader: false,
    log: [],
    committed: 0,
    applied: undefined,
    oldVoters: [],
  }),
  promiseOf: (message, request) => (message.term === request?.term ? undefined : undefined),
  isReady: ({ term }) => term > 0,
};
export const shared: Partial<PropertyOptions<unknown, unknown>> = { links };
export const go: GoNodeOptions = {
  count,
  links,
  env: { PRE_VOTE: fc.boolean(), BATCH: 8, LOG: 'off' },
};
export const drawn: NodesOptions<Message, Saved, Peer>['count'] = count;
export const goNodes = () => checkGoNode('node', go);
export const plain = () => linearizable({ ...common, nodes, links, raft });
export const spread = () =>
  linearizable({
    ...common,
    nodes: { ...annotated, count, raft },
    always: (all) => all.every(({ term }) => term >= 0),
  });
export const withSettings = () => linearizable({ ...common, nodes: configured, settings });
export function ofNodes<State>(model: PropertyOptions<State, unknown>['model']) {
  const options: NodeOptions<State, Message, Saved, Peer, Settings> = {
    model,
    links,
    settings,
    raft,
    nodes: {
      count,
      start: (self) =>
        new Peer({ ...self }, self.settings.batch + self.peers.map((id) => id).length),
    },
  };
  return linearizable(options);
}
export function ofStore<State>(model: PropertyOptions<State, unknown>['model']) {
  const start: Start<number[], Settings> = ({ settings }) => [settings.batch];
  const options: StoreOptions<State, number[], Settings> = {
    model,
    links,
    settings,
    start,
    always: (store) => store.length > 0,
  };
  return linearizable(options);
}

// Readers distinguish fixed from drawn values, and pass `emit` on.
export const fixed = ({ count }: GoNodeOptions): number => (typeof count === 'number' ? count : 3);
export const either = (options: typeof nodes): number | ValueArbitrary<number> => options.count;
export const emitOf = (self: Parameters<typeof nodes.start>[0]): Emit<Message, Saved> => self.emit;
export const boot = (self: NodeStart<Saved>) =>
  nodes.start({ ...self, emit: (output) => void output.saved?.term });
export const logged: typeof nodes = {
  ...nodes,
  start: (self) => (self.emit({}), nodes.start(self)),
};
export const response = (message: Message) => raft.promiseOf(message, message);
export const ping = (self: Self<Peer>, message: Message) =>
  self.call(1, message, (peer) => peer.step(message));

// Mistakes are rejected.
// @ts-expect-error
export const badCount = () => linearizable({ ...common, nodes: { ...nodes, count: fc.string() } });
// @ts-expect-error
export const badLinks = () => linearizable({ ...common, nodes, links: fc.nat() });
export const badOutput: typeof nodes = {
  count,
  // @ts-expect-error
  start: (self) => (self.emit({ saved: 1 }), new Peer(self)),
};
