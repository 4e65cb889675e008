/** Applies a ledger step's rule to each Raft message, and fires its trigger once. */
import { crashMember } from '../../../cluster/faults/fileCallTrap';
import type { RaftMessage } from '../../../cluster/targets/intercepted';
import type { KillAtMessage } from '../../format/faultShapes';
import type { Testbed } from '../testbed';
import { describeMessage, WireRules } from './wireRules';

export type MessageAction = 'pass' | 'drop' | 'hold' | 'repeat';
export type MessageRule = (message: RaftMessage) => MessageAction;

/** The most messages that are held. Later ones are dropped. */
const HELD_MAX = 300;

export class Network {
  rule: MessageRule = () => 'pass';
  trigger: KillAtMessage | undefined;
  /** Messages that were held back, or that will be repeated, oldest first. */
  held: RaftMessage[] = [];
  /** How many messages were not simply passed, or set off the trigger. */
  disturbedCount = 0;
  readonly wire: WireRules;
  private restart: Promise<void> = Promise.resolve();

  private constructor(private readonly testbed: Testbed) {
    this.wire = new WireRules(testbed.endpoints.length);
  }

  /** Intercepts the cluster's messages for the rest of its life. */
  static async open(testbed: Testbed): Promise<Network> {
    const network = new Network(testbed);
    await testbed.stage.cluster.interceptMessages!((message) => network.receive(message));
    await testbed.untilWrites(0);
    network.wire.startCheckingCommits();
    return network;
  }

  /** Resolves once a member that the trigger has killed is running again. */
  settled(): Promise<void> {
    return this.restart;
  }

  /** Removes the held messages that pass `test`, and returns them. */
  take(test: (message: RaftMessage) => boolean = () => true): RaftMessage[] {
    const taken = this.held.filter(test);
    this.held = this.held.filter((message) => !taken.includes(message));
    return taken;
  }

  deliver(message: RaftMessage): void {
    message.deliver();
    const { trigger } = this;
    if (!trigger?.kinds.includes(message.kind)) return;
    this.trigger = undefined;
    this.disturbedCount += 1;
    const { stage } = this.testbed;
    const name = trigger.f === 'killSender' ? message.from : message.to;
    stage.note(`a kill follows the ${describeMessage(message)}`);
    this.restart = this.restart.then(async () => {
      await crashMember(stage.cluster, name);
      await stage.cluster.start(name);
    });
    // An error is thrown by `settled`.
    this.restart.catch(() => undefined);
  }

  private receive(message: RaftMessage): void {
    this.wire.observe(message);
    const action = this.rule(message);
    if (action !== 'pass') this.disturbedCount += 1;
    if (action === 'pass' || action === 'repeat') this.deliver(message);
    const isKept = action === 'hold' || action === 'repeat';
    if (isKept && this.held.length < HELD_MAX) this.held.push(message);
  }
}
