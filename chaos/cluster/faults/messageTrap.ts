/** Disturbs the Raft messages of some kinds, or kills a member right after one. */
import type { MessageKind, RaftMessage } from '../targets/intercepted';
import type { RunningCluster } from '../targets/target';
import { membersInState } from './fault';

export const messageActions = ['hold', 'drop', 'repeat', 'killSender', 'killReceiver'] as const;

export interface MessageTrapOptions {
  readonly senders: readonly string[];
  readonly kinds: readonly MessageKind[];
  readonly action: (typeof messageActions)[number];
}

export class MessageTrap {
  readonly hits: RaftMessage[] = [];
  /** The member that the trap has killed. Its caller must start that again. */
  victim: string | undefined;
  private killing: Promise<unknown> = Promise.resolve();
  private stopIntercepting = (): void => undefined;

  private constructor(
    private readonly cluster: RunningCluster,
    private readonly options: MessageTrapOptions,
  ) {}

  static async set(
    cluster: RunningCluster,
    options: MessageTrapOptions,
    byIds?: ReadonlyMap<bigint, string>,
  ): Promise<MessageTrap> {
    const trap = new MessageTrap(cluster, options);
    trap.stopIntercepting = await cluster.interceptMessages!(
      (message) => trap.receive(message),
      byIds,
    );
    return trap;
  }

  /** Waits for a kill that is under way, and delivers the held and the repeated messages. */
  async remove(): Promise<void> {
    const { action } = this.options;
    this.stopIntercepting();
    await this.killing;
    if (action === 'hold' || action === 'repeat') for (const { deliver } of this.hits) deliver();
  }

  private receive(message: RaftMessage): void {
    const { senders, kinds, action } = this.options;
    if (!kinds.includes(message.kind) || !senders.includes(message.from)) return message.deliver();
    this.hits.push(message);
    if (action === 'hold' || action === 'drop') return;
    message.deliver();
    if (action === 'repeat' || this.victim !== undefined) return;
    const name = action === 'killSender' ? message.from : message.to;
    if (membersInState(this.cluster, [name], 'down').length > 0) return;
    this.victim = name;
    this.killing = this.cluster.kill(name);
    // An error is thrown by `remove`.
    this.killing.catch(() => undefined);
  }
}
