/** Tests that a stalled stream counts only if the store has sent it events. */
import type { Port } from './port';
import { streamScripts } from './streams';

/** Returns a port whose store opens a stream, and then sends an event for each write or none. */
function portWith(sendsEvents: boolean) {
  const notices: string[] = [];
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
      options: { onNotice: (text: string) => notices.push(text) },
      becomesTrue: (_: number, isMet: () => boolean) => Promise.resolve(isMet()),
    },
    ask: () => Promise.resolve(isRead && sendsEvents && stream.messages.push({})),
    async lastingStream(_: string, __: string, prepare: (own: unknown) => Promise<void>) {
      await prepare(stream);
      return stream;
    },
  };
  return { port: port as unknown as Port, notices };
}

describe.each(['Watch', 'Observe'])('a stalled %s stream', (rpc) => {
  const { repeat } = streamScripts.find(({ id }) => id === `stalled-${rpc}`)!;

  test('counts each write if it has had an event', async () => {
    const { port, notices } = portWith(true);
    expect(await repeat(port, 10)).toBe(10);
    expect(notices).toEqual([]);
  });

  test('counts none if no event comes, and says so', async () => {
    const { port, notices } = portWith(false);
    expect(await repeat(port, 10)).toBe(0);
    expect(notices).toEqual([expect.stringContaining(`${rpc} stream got no event`)]);
  });
});
