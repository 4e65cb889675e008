/**
 * Names why a request failed. Tests branch on this instead of a store's error message, whose
 * wording varies with the release, and proxies and the lock service wrap it.
 */

const patterns = {
  compacted: /has been compacted/,
  futureRevision: /future revision/,
  leaseNotFound: /lease not found/,
  noSpace: /database space exceeded/,
  noLeader: /no leader/,
  tooManyRequests: /too many requests/,
  isLearner: /not supported for learner/,
  denied: /permission denied/,
  noUser: /user name is empty/,
  wrongPassword: /authentication failed/,
  staleToken: /invalid auth token|revision (?:of auth store|in header) is old/,
  authDisabled: /is not enabled/,
  alreadyExists: /already exist/,
  unsupported: /(?:un|not (?:yet )?)(?:supported|implemented)/i,
} as const;

/** `blocked` means that our own `RequestGate` kept the request from being sent. */
export type FailureReason = keyof typeof patterns | 'blocked';

/** The reasons for which access control rejects a request. */
export const denials: ReadonlySet<FailureReason | undefined> = new Set([
  'denied',
  'noUser',
  'wrongPassword',
] as const);

/** Returns the `reason` field for a store's message; no field if the message is another one. */
export function reasonIn(error: string): { readonly reason?: FailureReason } {
  const entry = Object.entries(patterns).find(([, pattern]) => pattern.test(error));
  return entry === undefined ? {} : { reason: entry[0] as FailureReason };
}

/** Whether the store lacks the call itself, as opposed to rejecting this request. */
export function isUnsupported(failure: { code: string; reason?: FailureReason }): boolean {
  const { code, reason } = failure;
  return code === 'unimplemented' || reason === 'unsupported' || reason === 'isLearner';
}
