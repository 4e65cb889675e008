/** Bad usage or unusable input. It is printed without a stack trace, and the exit code is 64. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** Runs an action on the user's input, and turns any error into a `UsageError` about `subject`. */
export function orUsageError<T>(subject: string, action: () => T): T {
  try {
    return action();
  } catch (cause) {
    throw new UsageError(`${subject}: ${(cause as Error).message}`, { cause });
  }
}
