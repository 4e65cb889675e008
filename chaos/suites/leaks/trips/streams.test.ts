/** Tests that a stalled stream counts only if the store has sent it events. */
import type { Port } from './port';
import { streamScripts } from './streams';

/** Returns a port whose store opens a stream, and then sends an event for each write or none. */
function portWith(sendsEvents: boolean): Port {
  let isRead = false;
  const stream = {
    messages: [] as object[],
    hasEnded: false,
    send() {
      isRead = true;
      stream.messages.push({});
    },
    pause() {
      isRead = false;
    },
  };
  const port = {
    stage: {
      becomesTrue: (_: number, isMet: () => boolean) => Promise.resolve(isMet()),
    },
    ask: () => Promise.resolve(isRead && sendsEvents && stream.messages.push({})),
    async lastingStream(_: string, __: string, prepare: (own: unknown) => Promise<void>) {
      await prepare(stream);
      return stream;
    },
  };
  return port as unknown as Port;
}

describe.each(['Watch', 'Observe'])('a stalled %s stream', (rpc) => {
  const { repeat } = streamScripts.find(({ id }) => id === `stalled-${rpc}`)!;

  test('counts each write if it has had an event', async () => {
    expect(await repeat(portWith(true), 10)).toBe(10);
  });

  test('counts none if no event comes', async () => {
    expect(await repeat(portWith(false), 10)).toBe(0);
  });
});
