/** Helpers that annotate values with the exported option types, and read their fields. */
import * as fc from 'fast-check';
import { models, type HistoryRecorderOptions } from 'raft-crucible';
import type { ClusterOptions } from 'raft-crucible/chaos';
import 'raft-crucible/matcher';
import { checkGoNode, linearizable } from 'raft-crucible/property';
import type {
  Environment,
  GoNodeOptions,
  NodeOptions,
  NodesOptions,
  NodeStart,
  Output,
  PropertyOptions,
  RaftOptions,
  Request,
  SansIoNode,
  Self,
  Start,
  StoreOptions,
} from 'raft-crucible/property';

type Message = { type: 'ping' };
type Saved = { log: { term: number }[] };
class Peer implements SansIoNode<Message, Saved> {
  log: Saved['log'];
  constructor(self: NodeStart<Saved>) {
    this.log = self.saved?.log ?? [];
  }
  step(_message: Message) {
    return undefined;
  }
  tick() {
    return undefined;
  }
  request(_request: Request, id: number): Output<Message, Saved> {
    return { answers: [{ id, value: null }] };
  }
}
const key = fc.constantFrom('x', 'y');
const common = { model: models.kv(), operations: { get: key, put: key } };
const nodes: NodesOptions<Message, Saved, Peer> = { count: 3, start: (self) => new Peer(self) };

// Counts are numbers.
export const majority = (options: NodesOptions<Message, Saved, Peer>) =>
  Math.floor(options.count / 2) + 1;
export const size = (options: NodeOptions<unknown, Message, Saved, Peer>): number =>
  options.nodes.count;
export const ids = ({ count = 3 }: GoNodeOptions) => Array.from({ length: count }, (_, id) => id);
interface NamedNodes extends NodesOptions<Message, Saved, Peer> {
  name: string;
}
export const title = ({ name, count }: NamedNodes) => `${name} of ${count.toFixed()}`;

// Links and variables are strings.
export const links = (options: PropertyOptions<unknown, unknown>): 'ordered' | 'unordered' =>
  options.links ?? 'ordered';
export const upper = (options: StoreOptions<unknown, unknown>) => options.links?.toUpperCase();
export const variables = (go: GoNodeOptions): NodeJS.ProcessEnv => ({ ...process.env, ...go.env });
export const flags = ({ env = {} }: GoNodeOptions) =>
  Object.entries(env).map(([name, value]) => name + value.trim());
export const goEnv = (go: Parameters<typeof checkGoNode>[1]): Record<string, string> | undefined =>
  go?.env;
const unordered = { links: 'unordered' } satisfies Partial<PropertyOptions<unknown, unknown>>;
export const shared = () => linearizable({ ...common, ...unordered, nodes });
export const sharedByStore = () =>
  linearizable({ ...common, ...unordered, start: () => new Map() });

// The functions of the options can be called and wrapped.
export const boot = (self: NodeStart<Saved>): Peer => nodes.start(self);
export const factory: (self: NodeStart<Saved>) => Peer = nodes.start;
export const alone = nodes.start({
  id: 0,
  peers: [],
  voters: [0],
  saved: undefined,
  random: Math.random,
  note() {},
  mark() {},
});
export function logged<M, S, N extends SansIoNode<M, S>>(
  options: NodesOptions<M, S, N>,
): NodesOptions<M, S, N> {
  return { ...options, start: (self: NodeStart<S>) => (self.note('starts'), options.start(self)) };
}
export const wrapped = () =>
  linearizable({
    ...common,
    nodes: logged(nodes),
    always: (all) => all.every(({ log }) => log.every(({ term }) => term > 0)),
  });
export const inferred: Peer = logged({
  count: 1,
  start: (self: NodeStart<Saved>) => new Peer(self),
  describe: (message: Message) => message.type,
}).start(null! as NodeStart<Saved>);
export const run = <State, M, S, N extends SansIoNode<M, S>>(
  options: NodeOptions<State, M, S, N>,
) => linearizable(options);
export const reused = ({ stateOf, promiseOf }: RaftOptions<Message, Peer>) =>
  linearizable({
    ...common,
    nodes: { count: 5, start: nodes.start, raft: { stateOf, promiseOf } },
    always: (all) => all.every(({ log }) => log.length > 0),
  });
export const promises = (raft: RaftOptions<Message, Peer>, sent: Message[]) =>
  sent.map(raft.promiseOf).map((promise) => promise?.term);
export const store = (start: Start<Map<string, string>>, environment: Environment) =>
  start(environment);
export const traced = <T>(self: Self<T>): Self<T> => ({
  ...self,
  send: (to, label, deliver) => (self.note(label), self.send(to, label, deliver)),
});
export const partial: Partial<NodeOptions<unknown, Message, Saved, Peer>> = {
  nodes: { count: 1, start: (self) => new Peer(self) },
  always: (all) => all.length > 0,
};
export const now = ({ clock }: HistoryRecorderOptions) => Number(clock());
export const members = (options: ClusterOptions): number | undefined => options.members;

// Mistakes are rejected.
// @ts-expect-error
export const badName: GoNodeOptions = { counts: 3 };
// @ts-expect-error
export const badCall = () => linearizable({ ...common, nodes, links: 'random' });
// @ts-expect-error
export const badStart = () => nodes.start({ id: 0 });
