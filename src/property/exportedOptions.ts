/**
 * The option types as they are exported. They accept the values of the library's own types, and
 * also compile in programs that read or call their fields as in earlier releases. Each stays an
 * interface, so that programs can still augment it.
 */

import type { Unchecked, Widened } from '../base/helpers/widened';
import type * as faults from './faults';
import type { Configured } from './inProcess';
import type * as options from './options';
import type * as raft from './raftNodes';
import type { RaftPromise } from './raftPromises';
import type { AsyncNode, Emit, NodesOptions as ExactNodesOptions, NodeStart } from './sansIo';

/**
 * A callback receives `Part`, but a program that calls it need only pass `Passed`.
 * Inside the callback, `Call` has its constraint `false`; in a call, it has its default `any`.
 * Such a callback needs `& object`: the compiler infers nothing from a bare generic function.
 */
type Received<Call, Part, Passed> = Call extends true ? Passed : Part;

type Emitter<Message, Saved> = { readonly emit: Emit<Message, Saved> };

interface Operations {
  readonly operations?: Readonly<Record<string, Unchecked>>;
}

type Shared<Options extends { readonly links?: unknown }> = Omit<
  Widened<Options, 'links'>,
  'operations'
>;

export interface PropertyOptions<State, Store>
  extends Shared<options.PropertyOptions<State, Store>>, Operations {}

export interface StoreOptions<State, Store, Settings = unknown>
  extends Shared<options.StoreOptions<State, Store, Settings>>, Operations {}

export interface ClientOptions<State>
  extends Omit<options.ClientOptions<State>, 'operations'>, Operations {}

export interface NodeOptions<
  State,
  Message,
  Saved,
  Node extends AsyncNode<Message, Saved>,
  Settings = unknown,
>
  extends
    Shared<Omit<options.NodeOptions<State, Message, Saved, Node, Settings>, 'nodes'>>,
    Operations {
  readonly nodes: NodesOptions<Message, Saved, Node, Settings>;
}

export interface NodesOptions<
  Message,
  Saved,
  Node extends AsyncNode<Message, Saved>,
  Settings = unknown,
> extends Widened<
  Omit<ExactNodesOptions<Message, Saved, Node, Settings>, 'start' | 'raft'>,
  'count'
> {
  readonly start: (<Call extends false = Unchecked>(
    start: NodeStart<Saved> &
      Configured<Settings> &
      Received<Call, Emitter<Message, Saved>, Partial<Emitter<Message, Saved>>>,
  ) => Node) &
    object;
  readonly raft?: RaftOptions<Message, Node>;
}

export interface GoNodeOptions extends Widened<
  Omit<options.GoNodeOptions, 'env'>,
  'count' | 'links'
> {
  readonly env?: Readonly<Record<string, Unchecked>>;
}

export interface OwnFault<Store> extends Widened<faults.OwnFault<Store>, 'argument'> {}

export interface RaftOptions<Message, Node> extends raft.RaftOptions<Message, Node> {
  readonly promiseOf: (<Call extends false = Unchecked>(
    message: Message,
    request?: Received<Call, Message, unknown>,
  ) => RaftPromise | undefined) &
    object;
}
