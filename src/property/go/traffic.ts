/** Counts the messages between nodes, to distinguish heartbeats from an exchange without end. */

/** How many times more messages than before any fault a node may send. */
const RATE_FACTOR = 3;
/** A heartbeat and its response are a chain of 2. */
const CHAIN_LENGTH_MAX = 10;
/** A storm of messages ends a run early, because simulating it to the end could take hours. */
const STORM_MESSAGES_PER_SECOND = 20_000;

/** What an idle cluster sends: at most so many messages per node and period, and these types. */
export interface IdleTraffic {
  readonly mostSent: number;
  readonly types: ReadonlySet<string>;
  /** The types that only one node sends, which must be the leader. */
  readonly heartbeats: ReadonlySet<string>;
}

/** The messages of one period. */
export class Traffic {
  readonly bySender: number[] = [];
  private readonly byType = new Map<string, number>();
  private readonly sendersByType = new Map<string, Set<number>>();
  /** For each second, the messages that follow a long chain of others with no timer in between. */
  readonly chained = new Map<number, number>();

  /** Returns a violation if messages multiply. */
  record(from: number, type: string, chainLength: number, nowMs: number): string | undefined {
    this.bySender[from] = (this.bySender[from] ?? 0) + 1;
    this.byType.set(type, (this.byType.get(type) ?? 0) + 1);
    this.sendersByType.set(type, (this.sendersByType.get(type) ?? new Set()).add(from));
    if (chainLength <= CHAIN_LENGTH_MAX) return undefined;
    const second = Math.floor(nowMs / 1000);
    this.chained.set(second, (this.chained.get(second) ?? 0) + 1);
    if (this.chained.get(second)! <= STORM_MESSAGES_PER_SECOND) return undefined;
    return `endless exchange of messages: over ${STORM_MESSAGES_PER_SECOND} a second ("${type}")`;
  }

  get mostSent(): number {
    return this.bySender.reduce((most, count) => Math.max(most, count), 0);
  }

  static idleOf(periods: readonly Traffic[]): IdleTraffic {
    const types = new Set(periods.flatMap(({ byType }) => [...byType.keys()]));
    const isShared = (type: string): boolean =>
      periods.some(({ sendersByType }) => (sendersByType.get(type)?.size ?? 0) > 1);
    const heartbeats = new Set([...types].filter((type) => !isShared(type)));
    return { mostSent: Math.max(0, ...periods.map(({ mostSent }) => mostSent)), types, heartbeats };
  }

  /** Describes the messages, unless they resemble those of a cluster that has had no fault. */
  excessOver(idle: IdleTraffic): string | undefined {
    const types = [...this.byType];
    const isQuiet =
      this.chained.size === 0 &&
      this.mostSent <= RATE_FACTOR * (idle.mostSent + 1) &&
      types.every(([type]) => idle.types.has(type));
    return isQuiet ? undefined : types.map(([type, count]) => `${count} "${type}"`).join(', ');
  }
}
