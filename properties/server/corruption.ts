/**
 * The periodic hash comparison, with peers that lag, compact or do not respond. The CORRUPT alarm
 * must be raised once for each peer whose keys differ from the leader's, and for no other.
 */
import fc from 'fast-check';
import { StateMachine, type Command } from '../../src/reference/kv';
import { NotServed } from '../../src/reference/member/notServed';
import { CorruptionMonitor } from '../../src/reference/server/maintenance/corruptionMonitor';
import { encodeHash, hashResponse } from '../../src/reference/server/maintenance/peerHash';
import { TestRuntime } from '../../src/reference/server/testing/testRuntime';
import { assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'corruption',
  sentence: 'The alarm CORRUPT is raised for each member whose keys are wrong, and for no other.',
};
const RUNS = 4;
const INTERVAL_MS = 1_000;
const ENTRIES = 20;

/**
 * A peer's state relative to the leader. `behind`: missing entries. `compacted`: missed a
 * compaction. `silent`: no response. `wrong`: a different value. `ahead`: extra entries.
 */
export const peerStates = fc.constantFrom(
  ...(['equal', 'behind', 'compacted', 'silent', 'wrong', 'ahead'] as const),
);
const inputs = fc.record({
  peers: fc.array(peerStates, { minLength: 1, maxLength: 4 }),
  leads: fc.constantFrom(true, true, true, false),
  isConfirmed: fc.constantFrom(true, true, true, false),
  isKnown: fc.boolean(),
});

type Input = ValueOf<typeof inputs>;
type PeerState = Input['peers'][number];

export const checkCorruption = propertyCheck(claim, inputs, run, RUNS);

function run({ peers, leads, isConfirmed, isKnown }: Input): void {
  const runtime = new TestRuntime();
  const machine = machineOf('equal');
  const members = ['equal' as const, ...peers].map((_, i) => {
    return { id: i + 1, name: `n${i + 1}`, peerUrls: [], clientUrls: [], isLearner: false };
  });
  machine.resetCluster(members);
  const machines = peers.map(machineOf);
  const corruptIds = peers.flatMap((state, i) =>
    state === 'wrong' || state === 'ahead' ? [i + 2] : [],
  );
  const alarmedIds: number[] = [];
  const raise = (command: Command): void => {
    if (command.kind !== 'alarm') return;
    alarmedIds.push(Number(command.alarm.memberId));
    machine.apply(command, machine.appliedIndex + 1);
  };
  const [firstSuspect] = corruptIds;
  if (isKnown && firstSuspect !== undefined) {
    raise({
      kind: 'alarm',
      raised: true,
      alarm: { memberId: BigInt(firstSuspect), alarm: 'corrupt' },
    });
  }
  const ignore = (): void => undefined;
  const monitor = new CorruptionMonitor({
    runtime,
    intervalMs: INTERVAL_MS,
    self: 1,
    machine,
    isLeader: () => leads,
    queryHash: (to, revision, done) => {
      const isSilent = peers[to - 2] === 'silent';
      const response = encodeHash(hashResponse(machines[to - 2]!, revision));
      done(isSilent ? undefined : JSON.parse(new TextDecoder().decode(response)));
    },
    readBarrier: (done) => done(isConfirmed ? undefined : new NotServed('timeout', true, 'lost')),
    propose: raise,
    logger: { info: ignore, warn: ignore, error: ignore },
  });
  runtime.advance(3.5 * INTERVAL_MS);
  monitor.stop();
  const expected = leads && isConfirmed ? corruptIds : isKnown ? corruptIds.slice(0, 1) : [];
  assertSame(`the alarm list for the peers ${peers.join()}`, alarmedIds.sort(), expected);
}

export function machineOf(state: PeerState): StateMachine {
  const machine = new StateMachine();
  const flags = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
  const count = { behind: ENTRIES - 5, ahead: ENTRIES + 5 }[state as string] ?? ENTRIES;
  const apply = (command: Command): void => void machine.apply(command, machine.appliedIndex + 1);
  for (let i = 1; i <= count; i++) {
    const value = Uint8Array.of(state === 'wrong' && i === 7 ? 0 : i);
    apply({ kind: 'put', request: { ...flags, key: `k${i % 9}`, value } });
    const isCompacted = i === 5 && state !== 'compacted';
    if (isCompacted) apply({ kind: 'compact', request: { revision: 3, physical: true } });
  }
  return machine;
}
