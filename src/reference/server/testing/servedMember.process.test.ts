/** A served member keeps its ports while its process is not listening. */
import type { freePorts } from '../../../../chaos/cluster/targets/network/freePorts';
import { ServedMember } from './servedMember';

/** Each search for ports tries the blocks in the same order, which is rare with random ones. */
let mockNextBlock = 0;
jest.mock('node:crypto', () => ({
  ...jest.requireActual<object>('node:crypto'),
  randomInt: () => mockNextBlock++,
}));

it('another process is not given the ports of a member that has not started yet', async () => {
  const member = await ServedMember.make();
  try {
    mockNextBlock = 0;
    // A second copy of the module shares no memory with the first, as in another process.
    await jest.isolateModulesAsync(async () => {
      const other = jest.requireActual<{ freePorts: typeof freePorts }>(
        '../../../../chaos/cluster/targets/network/freePorts',
      );
      expect(await other.freePorts(2)).not.toContain(Number(new URL(member.clientUrl).port));
    });
  } finally {
    await member.close();
  }
});
