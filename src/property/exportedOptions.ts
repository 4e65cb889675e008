/**
 * The option types as they are exported. They accept the same values as those that the library
 * uses itself, and also compile in programs that read or call their fields as in earlier releases.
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

type WidenedRecord<Field extends string> = {
  readonly [Name in Field]?: Readonly<Record<string, Unchecked>>;
};

type Shared<Options extends { readonly links?: unknown }> = Widened<Options, 'links'> &
  WidenedRecord<'operations'>;

export type PropertyOptions<State, Store> = Shared<options.PropertyOptions<State, Store>>;

export type StoreOptions<State, Store, Settings = unknown> = Shared<
  options.StoreOptions<State, Store, Settings>
>;

export type ClientOptions<State> = options.ClientOptions<State> & WidenedRecord<'operations'>;

export type NodeOptions<
  State,
  Message,
  Saved,
  Node extends AsyncNode<Message, Saved>,
  Settings = unknown,
> = Shared<Omit<options.NodeOptions<State, Message, Saved, Node, Settings>, 'nodes'>> & {
  readonly nodes: NodesOptions<Message, Saved, Node, Settings>;
};

export type NodesOptions<
  Message,
  Saved,
  Node extends AsyncNode<Message, Saved>,
  Settings = unknown,
> = Widened<Omit<ExactNodesOptions<Message, Saved, Node, Settings>, 'start' | 'raft'>, 'count'> & {
  readonly start: (<Call extends false = Unchecked>(
    start: NodeStart<Saved> &
      Configured<Settings> &
      Received<Call, Emitter<Message, Saved>, Partial<Emitter<Message, Saved>>>,
  ) => Node) &
    object;
  readonly raft?: RaftOptions<Message, Node>;
};

export type GoNodeOptions = Widened<options.GoNodeOptions, 'count' | 'links'> &
  WidenedRecord<'env'>;

export type OwnFault<Store> = Widened<faults.OwnFault<Store>, 'argument'>;

export interface RaftOptions<Message, Node> extends raft.RaftOptions<Message, Node> {
  readonly promiseOf: (<Call extends false = Unchecked>(
    message: Message,
    request?: Received<Call, Message, unknown>,
  ) => RaftPromise | undefined) &
    object;
}
