/** Tests where ports are published, with a stub of Testcontainers. Nothing is connected to. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import os from 'node:os';
import { join } from 'node:path';

import { connectContainerRuntime, type ContainerRuntime } from './runtime';

jest.mock('./dockerContext');

const directory = mkdtempSync(join(os.tmpdir(), 'crucible-engine-'));
afterAll(() => rmSync(directory, { recursive: true }));
afterEach(() => jest.restoreAllMocks());

async function choiceFor(named: string, socketPath?: string) {
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  const container = { dockerode: { modem: { socketPath } } };
  const client = { info: { containerRuntime: { host: named } }, container };
  const library: unknown = { getContainerRuntimeClient: () => Promise.resolve(client) };
  const { host, isLocal } = await connectContainerRuntime(
    () => library as ContainerRuntime['library'],
  );
  return { host, isLocal, warnings: write.mock.calls.flat() };
}

describe('the ports of containers', () => {
  const loopback = { host: '127.0.0.1', isLocal: true, warnings: [] };

  it.each(['localhost', '127.0.1.1', '[::1]'])('are on loopback for the host %s', async (host) => {
    expect(await choiceFor(host)).toEqual(loopback);
  });

  it('are on loopback if the host is an address of this machine', async () => {
    const bridge = [{ address: '203.0.113.1' } as os.NetworkInterfaceInfo];
    jest.spyOn(os, 'networkInterfaces').mockReturnValue({ bridge });
    expect(await choiceFor('203.0.113.1')).toEqual(loopback);
  });

  it.each([
    ['a remote engine', 'engine.invalid', undefined],
    ['a socket that is mounted into a container', '203.0.113.2', join(directory, 'mounted')],
  ])('are exposed after one warning with %s', async (_, host, socketPath) => {
    if (socketPath) writeFileSync(socketPath, '');
    await choiceFor(host, socketPath);
    const warnings = [expect.stringMatching(/all interfaces.*TESTCONTAINERS_HOST_OVERRIDE/)];
    expect(await choiceFor(host, socketPath)).toEqual({ host, isLocal: false, warnings });
  });

  if (process.platform !== 'linux') {
    it.todo('skipped: needs Linux');
    return;
  }

  it('are on loopback if the engine listens in this network namespace', async () => {
    const [socket, link] = [join(directory, 'engine'), join(directory, 'link')];
    await using server = createServer().listen(socket);
    await once(server, 'listening');
    symlinkSync(socket, link);
    expect(await choiceFor('203.0.113.3', link)).toEqual(loopback);
  });
});
