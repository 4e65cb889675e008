/** The response time of a store, which all of its clients add to their timeouts. */

/** A request may need a new connection, a login and a round of consensus. */
const ROUND_TRIPS = 5;

export class Latency {
  /** The time of one round trip; 0 until it has been measured. */
  ms = 0;

  /** Extends a timeout that would suit a store that responds at once. */
  extend(timeoutMs: number): number {
    return timeoutMs + Math.round(ROUND_TRIPS * this.ms);
  }
}
