import { Background } from './background';

const { signal } = new AbortController();

it('stop waits for the current turn of each client, and starts no further one', async () => {
  const finished: number[] = [];
  const clients = new Background({ signal }, { count: 2, pauseMs: 3_600_000 }, async (client) => {
    await new Promise(setImmediate);
    finished.push(client);
  });
  await clients.stop();
  expect(finished).toEqual([0, 1]);
});

it('stop throws the error of a client that has failed earlier', async () => {
  const clients = new Background({ signal }, {}, () => Promise.reject(new Error('broken')));
  await new Promise(setImmediate);
  await expect(clients.stop()).rejects.toThrow('broken');
});

it('a script ends with the error of its client, after the other clients have stopped', async () => {
  const finished: number[] = [];
  const script = async (): Promise<void> => {
    await using clients = new Background({ signal }, { count: 2 }, async (client) => {
      if (client === 0) throw new Error('broken');
      await new Promise(setImmediate);
      finished.push(client);
    });
    await clients.stop();
  };
  await expect(script()).rejects.toThrow('broken');
  expect(finished).toEqual([1]);
});
