/**
 * Compares two admission checks with simple models. A membership change must leave a majority of
 * started and connected voters, even if the new member fails. A write must fit the space quota.
 */
import fc from 'fast-check';
import type { Command, MemberRecord } from '../../src/reference/kv';
import {
  addRejection,
  promoteRejection,
  removeRejection,
} from '../../src/reference/server/assembly/membershipSafety';
import { Quota, quotaBytes } from '../../src/reference/server/maintenance/quota';
import { assertTrue, assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'reconfiguration',
  sentence: 'A request is rejected exactly when it would lose the quorum or exceed the quota.',
};
const RUNS = 40;
const HEALTHY_AFTER_MS = 5_000;
const VALUE_BYTES = 100;

const members = fc.record({
  isLearner: fc.constantFrom(false, false, false, true),
  isStarted: fc.constantFrom(true, true, true, false),
  connectedForMs: fc.constantFrom(
    HEALTHY_AFTER_MS,
    60_000,
    60_000,
    HEALTHY_AFTER_MS - 1,
    undefined,
  ),
});
const inputs = fc.record({
  others: fc.array(members, { maxLength: 6 }),
  removed: fc.nat(6),
  limitBytes: fc.constantFrom(1_000, 10_000),
  stateBytes: fc.constantFrom(0, 500, 880, 999, 1_000, 9_000, 20_000),
});

type Input = ValueOf<typeof inputs>;

export const checkReconfiguration = propertyCheck(claim, inputs, run, RUNS);

function run(input: Input): void {
  compareChanges(input);
  compareSpace(input);
}

const isMajority = (count: number, total: number): boolean => 2 * count > total;

function compareChanges({ others, removed }: Input): void {
  const self = { isLearner: false, isStarted: true, connectedForMs: undefined };
  const all = [self, ...others];
  const view = {
    self: 1,
    members: all.map(({ isLearner, isStarted }, i): MemberRecord => {
      const name = isStarted ? `n${i + 1}` : '';
      return { id: i + 1, name, peerUrls: [], clientUrls: [], isLearner };
    }),
    connectedForMs: (id: number) => all[id - 1]!.connectedForMs,
    healthyAfterMs: HEALTHY_AFTER_MS,
  };
  const voters = all.filter(({ isLearner }) => !isLearner);
  const started = voters.filter(({ isStarted }) => isStarted).length;
  const healthy = voters.filter(
    (voter) => voter === self || (voter.connectedForMs ?? 0) >= HEALTHY_AFTER_MS,
  ).length;
  const { length: size } = voters;
  const isSingleVoter = size === 1;
  const mayJoin = isSingleVoter || isMajority(started, size + 1);
  const isHealthy = isSingleVoter || isMajority(healthy, size + 1);
  const text = JSON.stringify(others);
  assertSame(`a voter for ${text}`, addRejection(view, false) === undefined, mayJoin && isHealthy);
  assertSame(`a learner for ${text}`, addRejection(view, true) === undefined, isHealthy);
  const mayPromote = isMajority(started + 1, size + 1);
  assertSame(`a promotion in ${text}`, promoteRejection(view) === undefined, mayPromote);
  const leaving = all[removed];
  if (leaving === undefined) return;
  const stillStarted = started - (leaving.isStarted ? 1 : 0);
  const isDisconnected = leaving !== self && leaving.connectedForMs === undefined;
  const mayRemove =
    leaving.isLearner ||
    (isMajority(stillStarted, size - 1) && (isDisconnected || isMajority(healthy - 1, size - 1)));
  const isAllowed = removeRejection(view, removed + 1) === undefined;
  assertSame(`the removal of member ${removed + 1} of ${text}`, isAllowed, mayRemove);
}

function compareSpace({ limitBytes, stateBytes }: Input): void {
  const quota = new Quota({ limitBytes: quotaBytes(limitBytes), stateBytes: () => stateBytes });
  const flags = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
  const request = { ...flags, key: 'k', value: new Uint8Array(VALUE_BYTES) };
  const freeingCommands: readonly Command[] = [
    { kind: 'deleteRange', request: { key: 'k', rangeEnd: '', prevKv: false } },
    { kind: 'compact', request: { revision: 1, physical: false } },
    { kind: 'leaseRevoke', id: 1n },
  ];
  for (const command of freeingCommands) {
    assertTrue(
      quota.rejectionOf(command) === undefined,
      `a ${command.kind} was rejected by the quota`,
    );
  }
  const put = { kind: 'put', request } as const;
  const isRejected = quota.rejectionOf(put) !== undefined;
  const userPut = { kind: 'as', login: { user: 'u', revision: 1 }, command: put } as const;
  assertSame("the rejection of a user's put", quota.rejectionOf(userPut) !== undefined, isRejected);
  const leftBytes = limitBytes - stateBytes;
  const label = `a value of ${VALUE_BYTES} bytes with ${leftBytes} bytes free`;
  if (leftBytes <= VALUE_BYTES) assertTrue(isRejected, `${label} was accepted`);
  // Leave a margin: each stored version has some overhead in addition to its value.
  if (leftBytes >= 10 * VALUE_BYTES) assertTrue(!isRejected, `${label} was rejected`);
  const unlimited = new Quota({ limitBytes: quotaBytes(-1), stateBytes: () => stateBytes });
  assertTrue(
    unlimited.rejectionOf({ kind: 'put', request }) === undefined,
    'a put was rejected although there is no quota',
  );
}
