/** Tests when a failed post to a webhook is repeated, on fake timers. */
import type { IncomingHttpHeaders } from 'node:http';

import { RejectedPost, withRetries } from './webhookRetries';

const status = (statusCode: number, headers: IncomingHttpHeaders = {}): Error =>
  new RejectedPost('rejected', { statusCode, headers });
const errorWith = (code: string): Error => Object.assign(new Error(code), { code });

beforeEach(() => jest.useFakeTimers({ now: 0 }));
afterEach(() => jest.useRealTimers());

/** Returns the second of each attempt, if all of them fail for this cause, and the last error. */
async function attemptsWith(cause: Error): Promise<{ seconds: number[]; message: unknown }> {
  const seconds: number[] = [];
  const outcome = withRetries(() => {
    seconds.push(Date.now() / 1_000);
    return Promise.reject(new Error('cannot post', { cause }));
  }).catch((error: Error) => error.message);
  await jest.runAllTimersAsync();
  return { seconds, message: await outcome };
}

const dated = {
  date: 'Mon, 04 Jan 2027 02:00:00 GMT',
  'retry-after': 'Mon, 04 Jan 2027 02:00:20 GMT',
};

it.each<[string, number[], Error]>([
  ['429 and Retry-After in seconds', [0, 30, 60, 90], status(429, { 'retry-after': '30' })],
  ["503 and a date on the server's clock", [0, 20, 40, 60], status(503, dated)],
  ['429 and a malformed Retry-After', [0, 1, 3, 7], status(429, { 'retry-after': 'soon' })],
  ['502', [0, 1, 3, 7], status(502)],
  ['a refused connection', [0, 1, 3, 7], errorWith('ECONNREFUSED')],
  ['a timeout', [0, 1, 3, 7], errorWith('ABORT_ERR')],
  ['404', [0], status(404)],
  ['an expired certificate', [0], errorWith('CERT_HAS_EXPIRED')],
])('a post that fails with %s is attempted at the seconds %j', async (_, seconds, cause) => {
  expect(await attemptsWith(cause)).toEqual({ seconds, message: 'cannot post' });
});

it('a post is given up if the webhook asks for a pause beyond the limit', async () => {
  expect(await attemptsWith(status(429, { 'retry-after': '3600' }))).toEqual({
    seconds: [0],
    message: 'cannot post; a retry must wait 3600 s, and the limit is 120 s',
  });
});
