/** Errors that end a test script before it has a verdict. */
import type { Capability } from '../cluster/targets/target';

/** The target or the store lacks something that the test needs: the test is skipped. */
export class Unsupported extends Error {
  override readonly name = 'Unsupported';
  /** The capabilities that the target lacks, if those are the reason. */
  readonly lacks: readonly Capability[];

  constructor(message: string, options?: ErrorOptions & { lacks?: readonly Capability[] }) {
    super(message, options);
    this.lacks = options?.lacks ?? [];
  }
}

/** For `catch`, where a test can go on without what the store lacks. */
export function unlessUnsupported(error: unknown): undefined {
  if (error instanceof Unsupported) return undefined;
  throw error;
}

/** The test cannot continue because a member crashed. The message describes the crash. */
export class MemberCrash extends Error {
  override readonly name = 'MemberCrash';
}
