/** Counts the messages between nodes, to distinguish heartbeats from an exchange without end. */

/** How many times more messages than before any fault a node may send. */
const RATE_FACTOR = 3;
/** A heartbeat and its response are a chain of 2. */
const CHAIN_LENGTH_MAX = 10;
/** A storm of messages ends a run early, because simulating it to the end could take hours. */
const STORM_MESSAGES_PER_SECOND = 20_000;

/** The messages of one period. */
export class Traffic {
  readonly bySender: number[] = [];
  private readonly byType = new Map<string, number>();
  /** For each second, the messages that follow a long chain of others with no timer in between. */
  readonly chained = new Map<number, number>();

  /** Returns a violation if messages multiply. */
  record(from: number, type: string, chainLength: number, nowMs: number): string | undefined {
    this.bySender[from] = (this.bySender[from] ?? 0) + 1;
    this.byType.set(type, (this.byType.get(type) ?? 0) + 1);
    if (chainLength <= CHAIN_LENGTH_MAX) return undefined;
    const second = Math.floor(nowMs / 1000);
    this.chained.set(second, (this.chained.get(second) ?? 0) + 1);
    if (this.chained.get(second)! <= STORM_MESSAGES_PER_SECOND) return undefined;
    return `endless exchange of messages: over ${STORM_MESSAGES_PER_SECOND} a second ("${type}")`;
  }

  get mostSent(): number {
    return this.bySender.reduce((most, count) => Math.max(most, count), 0);
  }

  /** Describes the messages, unless they resemble those of a cluster that has had no fault. */
  excessOver(calm: readonly Traffic[]): string | undefined {
    const types = [...this.byType];
    const isQuiet =
      this.chained.size === 0 &&
      calm.some(({ mostSent }) => this.mostSent <= RATE_FACTOR * (mostSent + 1)) &&
      types.every(([type]) => calm.some(({ byType }) => byType.has(type)));
    return isQuiet ? undefined : types.map(([type, count]) => `${count} "${type}"`).join(', ');
  }
}
