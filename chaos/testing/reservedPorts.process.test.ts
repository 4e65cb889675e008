/** Members and companions keep their ports while they are not listening. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { RunningCompanions } from '../cluster/targets/clusterFile/companions';
import type { PortReservation } from '../cluster/targets/network/freePorts';
import { MemberCluster } from '../../src/reference/server/testing/memberCluster';
import { ServedMember } from '../../src/reference/server/testing/servedMember';

/** Each search for ports tries the blocks in the same order, which is rare with random ones. */
let mockNextBlock = 0;
jest.mock('node:crypto', () => ({
  ...jest.requireActual<object>('node:crypto'),
  randomInt: () => mockNextBlock++,
}));

let directory: string;
beforeEach(() => {
  mockNextBlock = 0;
  directory = mkdtempSync(join(tmpdir(), 'crucible-ports-'));
});
afterEach(() => rmSync(directory, { recursive: true }));

/** A second copy of the module shares no memory with the first, as in another process. */
async function portsOfAnotherProcess() {
  mockNextBlock = 0;
  let ports: readonly number[] = [];
  await jest.isolateModulesAsync(async () => {
    const other = jest.requireActual<{ PortReservation: typeof PortReservation }>(
      '../cluster/targets/network/freePorts',
    );
    using reservation = new other.PortReservation();
    ports = await reservation.take(100);
  });
  return ports;
}

const portOf = (url: string) => Number(new URL(url).port);

it('another process is not given the port of a served member that has not started', async () => {
  const member = await ServedMember.make();
  try {
    expect(await portsOfAnotherProcess()).not.toContain(portOf(member.clientUrl));
  } finally {
    await member.close();
  }
});

it('another process is not given the port of an in-process member that is down', async () => {
  const cluster = await MemberCluster.make(directory, 1);
  try {
    expect(await portsOfAnotherProcess()).not.toContain(portOf(cluster.peerUrl('n1')));
  } finally {
    await cluster.close();
  }
});

it('another process is not given the port of a companion that does not listen', async () => {
  const documents = [
    {
      name: 'database',
      command: ['sleep', '600'],
      prepare: undefined,
      ready: ['true'],
      environment: {},
      stopSignal: 'SIGTERM' as const,
    },
  ];
  const options = { documents, names: ['m1'], here: directory, directory, limitMs: 60_000 };
  await using companions = await RunningCompanions.start(options);
  const [port] = companions.recorded()[0]!.ports['client']!;
  expect(await portsOfAnotherProcess()).not.toContain(port);
});
