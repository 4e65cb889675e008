/**
 * The initial corruption check, over real sockets. A member must fail to start exactly when a peer
 * has different keys at the same revision.
 */
import fc from 'fast-check';
import { Logger } from '../../src/reference/server/config/logger';
import {
  CorruptStateError,
  initialCorruptCheck,
} from '../../src/reference/server/maintenance/initialCorruptCheck';
import { encodeHash, hashResponse } from '../../src/reference/server/maintenance/peerHash';
import { closeAll, startMember } from '../../src/reference/transport/testing/tcpMember';
import { assertSame } from '../checks/assertions';
import { asyncPropertyCheck, type ValueOf } from '../checks/check';
import { machineOf, peerStates } from '../server/corruption';

const claim = {
  check: 'checkedStarts',
  sentence: "A member fails to start exactly when its state differs from a peer's.",
};
const RUNS = 8;

const inputs = fc.record({
  ownState: fc.constantFrom('equal', 'compacted'),
  peers: fc.array(peerStates, { minLength: 1, maxLength: 3 }),
});

export const checkCheckedStarts = asyncPropertyCheck(claim, inputs, run, RUNS);

async function run({ ownState, peers }: ValueOf<typeof inputs>): Promise<void> {
  const machine = machineOf(ownState);
  try {
    const others = await Promise.all(
      peers.map((state, i) => {
        const peerMachine = machineOf(state);
        return startMember(i + 2, {
          handleQuery: (query) =>
            state === 'silent' || query.kind !== 'hashKv'
              ? new Uint8Array(0)
              : encodeHash(hashResponse(peerMachine, query.revision)),
        });
      }),
    );
    const members = [0, ...others.map(({ transport }) => transport.port)].map((port, i) => {
      const peerUrls = [`http://127.0.0.1:${port}`];
      return { id: i + 1, name: `n${i + 1}`, peerUrls, clientUrls: [], isLearner: false };
    });
    machine.resetCluster(members);
    const ignore = (): void => undefined;
    const logger = new Logger('error', ignore, () => 0);
    const isRejected = await initialCorruptCheck({ machine, self: 1, tls: undefined, logger }).then(
      () => false,
      (error: unknown) => {
        if (error instanceof CorruptStateError) return true;
        throw error;
      },
    );
    // Hashes with different compacted revisions are not comparable.
    const isCorrupt = ownState === 'equal' && peers.includes('wrong');
    assertSame(`the rejection of ${ownState} with peers ${peers.join()}`, isRejected, isCorrupt);
  } finally {
    await closeAll();
  }
}
