/** Tests stopping and restoring the members of a running store. */
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { reservedPorts } from '../../../testing/reservedPorts';
import { restoreMembers, ControlledUnit } from './control';

describe('stopping a member with the commands of a cluster file', () => {
  it('first connects, with retries, and sends the HTTP/2 preface that etcd waits for', async () => {
    const [port] = await reservedPorts(1);
    const server = createServer();
    let firstBytes = '';
    const connection = once(server, 'connection').then(async ([socket]: Socket[]) => {
      firstBytes = String(await once(socket!, 'data'));
      return socket!;
    });
    const unit = new ControlledUnit({
      name: 'm1',
      clientUrl: `http://127.0.0.1:${port}`,
      responds: () => Promise.resolve(true),
      perform: async () => void (await connection).destroy(),
    });
    const stopPromise = unit.stop();
    setTimeout(() => server.listen(port, '127.0.0.1'), 50);
    await stopPromise.finally(() => server.close());
    expect(firstBytes).toMatch(/^PRI \* HTTP\/2/);
    expect(unit.state).toBe('down');
  });
});

describe('restoring members after a run', () => {
  it('starts the members in parallel, because one may wait for the others', async () => {
    let startCount = 0;
    let allStarted = (): void => undefined;
    const quorumStarted = new Promise<void>((resolve) => (allStarted = resolve));
    const start = (): Promise<void> => {
      startCount += 1;
      if (startCount === 2) allStarted();
      return quorumStarted;
    };
    const resume = (): Promise<void> => Promise.reject(new Error('cannot resume'));
    const units = (['down', 'running', 'down', 'paused'] as const).map((state) => {
      return { state, start, resume };
    });
    expect(await restoreMembers(units)).toEqual(['cannot resume']);
    expect(startCount).toBe(2);
  });
});
