/**
 * Reports bugs in raft-crucible itself, with the same message in every command. A check that threw
 * has no verdict, and the user should not look for the cause in their store.
 */

/** Wraps an exception from a checker. No response from a store should make a checker throw. */
export class InternalError extends Error {
  override readonly name = 'InternalError';

  /** `historyFile` is the path of the history that triggers the bug, if it was written to disk. */
  constructor(cause: unknown, historyFile?: string) {
    super(describeInternalError(cause, historyFile), { cause });
  }
}

/** Names of errors that indicate a bug. `instanceof` fails across realms, as in Jest. */
const programmingErrors = new Set(['InternalError', 'TypeError', 'RangeError', 'ReferenceError']);

/** Whether an error indicates a bug, as opposed to a store, system or usage error. */
export function isInternalError(error: unknown): boolean {
  return programmingErrors.has((error as Partial<Error> | null)?.name ?? '');
}

/** Describes a bug in raft-crucible in one line, with the error and its top stack frame. */
export function describeInternalError(error: unknown, historyFile?: string): string {
  if (error instanceof InternalError) return error.message;
  const frame = /^\s+(at .*)$/m.exec((error as Partial<Error> | null)?.stack ?? '')?.[1];
  const bug = [String(error).split('\n', 1)[0], frame].filter(Boolean).join(', ');
  const attachment = historyFile === undefined ? '' : ` and attach the history ${historyFile}`;
  return `This is a bug in raft-crucible, not in the store: ${bug}. Please report it${attachment}`;
}
