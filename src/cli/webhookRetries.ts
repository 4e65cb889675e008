/** Decides whether a failed post to a webhook is repeated, and after what pause. */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';

export interface RetryLimits {
  readonly attemptsMax: number;
  /** The limit of all pauses together. */
  readonly secondsMax: number;
}

/** Somebody may be waiting for the command, so it pauses for long only if the webhook asks. */
const defaultLimits: RetryLimits = { attemptsMax: 4, secondsMax: 120 };

/** These are the errors of the network, and a timeout. An invalid certificate stays invalid. */
const TRANSIENT_CODE =
  /^(?:ECONN\w+|E(?:HOST|NET)\w+|ETIMEDOUT|EPIPE|EAI_AGAIN|ENOTFOUND|EADDRNOTAVAIL|ABORT_ERR)$/;

/** The webhook or its proxy has responded with a status that is no success. */
export class RejectedPost extends Error {
  constructor(
    message: string,
    readonly response: Pick<IncomingMessage, 'statusCode' | 'headers'>,
  ) {
    super(message);
  }
}

/** Reads `Retry-After`, which has seconds or a date. Returns NaN if it is missing or malformed. */
function requestedSeconds({ 'retry-after': after = '', date }: IncomingHttpHeaders): number {
  if (/^\d+(?:\.\d+)?$/.test(after)) return Number(after);
  // The date is on the server's clock, and ours may be wrong.
  return (Date.parse(after) - (date === undefined ? Date.now() : Date.parse(date))) / 1_000;
}

/** Returns the pause after a failed attempt, or undefined if another attempt would fail too. */
function pauseSeconds(cause: unknown, attempt: number): number | undefined {
  const backoff = 2 ** (attempt - 1);
  if (!(cause instanceof RejectedPost)) {
    const { code = '' } = cause as NodeJS.ErrnoException;
    return TRANSIENT_CODE.test(code) ? backoff : undefined;
  }
  const { statusCode = 0, headers } = cause.response;
  if (statusCode !== 408 && statusCode !== 429 && statusCode < 500) return undefined;
  const requested = requestedSeconds(headers);
  return requested > 0 ? requested : backoff;
}

/** `post` throws errors whose `cause` is a `RejectedPost` or an error of the connection. */
export async function withRetries(
  post: () => Promise<void>,
  { attemptsMax, secondsMax }: RetryLimits = defaultLimits,
): Promise<void> {
  let pausedSeconds = 0;
  for (let attempt = 1; ; attempt++) {
    try {
      return await post();
    } catch (error) {
      const { message, cause } = error as Error;
      const seconds = pauseSeconds(cause, attempt);
      if (seconds === undefined || attempt === attemptsMax) throw error;
      pausedSeconds += seconds;
      if (pausedSeconds > secondsMax) {
        const limit = `a retry must wait ${pausedSeconds} s, and the limit is ${secondsMax} s`;
        throw new Error(`${message}; ${limit}`, { cause: error });
      }
      await new Promise((resolve) => setTimeout(resolve, seconds * 1_000));
    }
  }
}
