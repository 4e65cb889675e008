/**
 * Reads a watch stream as etcd's Go client does. That client joins fragments, and silently drops
 * what it cannot assign to a watch, so a store gets no credit for such a response.
 */
import type { WatchResponse } from '../../api';

/** The id of a progress notification for all watches, and of a watch that was rejected. */
const NO_ID = -1n;

export class WatchReader {
  fragmentCount = 0;
  private readonly ids = new Set<bigint>();
  private incomplete: WatchResponse | undefined;
  private dropReason: string | undefined;

  /** Why something that the store has sent was not delivered, if that is so. */
  get flaw(): string | undefined {
    return this.dropReason ?? (this.incomplete && 'the last response is marked as a fragment');
  }

  /** Returns the response that the client delivers after this message, if any. */
  read(message: WatchResponse): WatchResponse | undefined {
    const { created, canceled, cancelReason, compactRevision, watchId, events } = message;
    if (created) {
      this.ids.add(watchId);
      const isRejected = watchId === NO_ID || (canceled && cancelReason !== '');
      if (events.length > 0 || (canceled && !isRejected))
        this.drop('the confirmation of a watch has events, or cancels it without a reason');
      return { ...message, events: [], canceled: isRejected };
    }
    const hasEnded = canceled || compactRevision !== 0n;
    const isBroadcast = watchId === NO_ID && events.length === 0 && !hasEnded;
    if (!isBroadcast && !this.ids.has(watchId))
      return this.drop('a response has the id of no watch that was confirmed before');
    if (hasEnded) return { ...message, events: [], canceled: true };
    if (this.incomplete && this.incomplete.watchId !== watchId)
      return this.drop('a response comes between the fragments of another watch');
    const joined = { ...message, events: [...(this.incomplete?.events ?? []), ...events] };
    this.incomplete = message.fragment ? joined : undefined;
    if (!message.fragment) return joined;
    this.fragmentCount += 1;
    return undefined;
  }

  private drop(reason: string): undefined {
    this.dropReason ??= reason;
    return undefined;
  }
}
