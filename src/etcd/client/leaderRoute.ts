/**
 * Takes a request to the leader of a store whose other members reject it with "not leader".
 *
 * Invariant: a request is sent again only after a rejection that cannot have followed its effect. A
 * member that has been serving may say the same of a request that it has proposed just before it
 * was deposed, so that outcome is returned as it is.
 */
import type { Failure, RequestOutcome } from './outcome';

/** The other services have calls that etcd itself serves only at its leader. */
const ROUTED_PATH = /\.(?:KV|Lease|Auth|Lock|Election)\//;

/** A serializable read is about its own member, so no other one can stand in for that. */
export function isRouted(path: string, request: unknown): boolean {
  return ROUTED_PATH.test(path) && !(request as { serializable?: boolean }).serializable;
}

/** Stores word this in many ways. etcd's elections say "not leader" about their own clients. */
const refusals = [
  /(?<!election: )not[ _]?(?:the |a )?leader/i,
  /\b(?:on|at|by|is|read-only) (?:an? )?follower\b|\bfollowers? (?:cannot|can't|do(?:es)? not)/i,
  /\bforward request to\b|\bredirect(?:ed)? to\b/i,
];

/** Whether a member has rejected a request because it does not lead. */
export function isNotLeader({ error = '' }: { readonly error?: string | undefined }): boolean {
  return refusals.some((pattern) => pattern.test(error));
}

/** All clients of a cluster share one, so that each knows what the others have found out. */
export class LeaderRoute {
  /** Whether some member has rejected a request that another one then served. */
  isInUse = false;
  /** For each call, the endpoint that has last served it. */
  private readonly servers = new Map<string, string>();

  async send<T>(
    path: string,
    wanted: string,
    endpoints: readonly string[],
    sendTo: (endpoint: string) => Promise<RequestOutcome<T>>,
  ): Promise<RequestOutcome<T>> {
    const server = this.servers.get(path);
    const order = new Set([wanted, ...endpoints.filter((one) => one === server), ...endpoints]);
    let refusal: Failure | undefined;
    for (const endpoint of order) {
      const outcome = await sendTo(endpoint);
      const isRefused = outcome.type !== 'ok' && isNotLeader(outcome);
      if (isRefused && endpoint === server) {
        this.servers.delete(path);
        return outcome;
      }
      const isDown = outcome.type === 'fail' && outcome.code === 'unavailable';
      if (isRefused) refusal ??= outcome;
      else if (refusal === undefined || !isDown) {
        this.note(path, endpoint, outcome, refusal !== undefined);
        return outcome;
      }
    }
    return { type: 'fail', code: refusal!.code, error: refusal!.error };
  }

  private note(
    path: string,
    endpoint: string,
    outcome: RequestOutcome<unknown>,
    wasRedirected: boolean,
  ): void {
    if (outcome.type === 'ok') {
      this.servers.set(path, endpoint);
      this.isInUse ||= wasRedirected;
    } else if (outcome.type === 'info' && wasRedirected) this.servers.delete(path);
  }
}
