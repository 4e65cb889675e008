/** The members of a test keep their ports while they are not listening. */
import { tmpdir } from 'node:os';
import type { PortReservation } from '../../../../chaos/cluster/targets/network/freePorts';
import { MemberCluster } from './memberCluster';
import { ServedMember } from './servedMember';

/** Each search for ports tries the blocks in the same order, which is rare with random ones. */
let mockNextBlock = 0;
jest.mock('node:crypto', () => ({
  ...jest.requireActual<object>('node:crypto'),
  randomInt: () => mockNextBlock++,
}));

beforeEach(() => (mockNextBlock = 0));

/** A second copy of the module shares no memory with the first, as in another process. */
async function portsOfAnotherProcess() {
  mockNextBlock = 0;
  let ports: readonly number[] = [];
  await jest.isolateModulesAsync(async () => {
    const other = jest.requireActual<{ PortReservation: typeof PortReservation }>(
      '../../../../chaos/cluster/targets/network/freePorts',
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
  const cluster = await MemberCluster.make(tmpdir(), 1);
  expect(await portsOfAnotherProcess()).not.toContain(portOf(cluster.peerUrl('n1')));
});
