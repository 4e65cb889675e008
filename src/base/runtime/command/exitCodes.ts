/** The exit codes of all commands. They must stay stable, because CI jobs branch on them. */
export const exitCodes = {
  /** All checks passed. */
  ok: 0,
  /** At least one check failed. */
  violated: 1,
  /** No check failed, but at least one was inconclusive. */
  undecided: 2,
  /** `serve`: this member was removed from its cluster and must not be started again. */
  removed: 3,
  /** Bad usage or unusable input. */
  usage: 64,
  /** A bug in raft-crucible itself. */
  internal: 70,
  /** Stopped by Ctrl-C (128 + SIGINT). */
  interrupted: 130,
  /** The output pipe was closed, as in `| head` (128 + SIGPIPE). */
  brokenPipe: 141,
} as const;

/** Returns the exit code for a verdict. A failure takes precedence over an interruption. */
export function exitCodeOf(
  verdict: 'ok' | 'fail' | 'unknown' | 'skipped',
  isInterrupted = false,
): number {
  if (verdict === 'fail') return exitCodes.violated;
  if (isInterrupted) return exitCodes.interrupted;
  return verdict === 'ok' ? exitCodes.ok : exitCodes.undecided;
}
