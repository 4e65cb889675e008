/** Asks for the changes of membership and leadership that a store must reject. */
import { ClusterService, MaintenanceService, type Member } from '../../../../src/api';
import { kinds } from '../../format/kinds';
import { CaseFailure } from '../failure';
import { memberListAt } from '../sending/memberList';
import type { Members } from '../members';
import type { Execution } from '../execution';
import type { Reply } from '../checking/reply';

/** A change that does not apply to the cluster as it is now has no request. */
type Changes = Readonly<Record<string, (() => Promise<Reply>) | false | undefined>>;

const { memberAdd, memberRemove, memberUpdate, memberPromote } = ClusterService;
/** Nothing can listen on port 0, so a store that accepts this peer reaches no other program. */
const unknown = { ID: 0x1234n, peerURLs: ['http://127.0.0.1:0'] };
/** How long the members get to notice that their connections to a dead peer are gone. */
const DISCONNECT_MS = 500;

/** With `isStrict`, the store must also reject the valid changes that would cost it its quorum. */
export async function tryUnsafeChanges(
  execution: Execution,
  members: Members,
  chosen: number,
  isStrict: boolean,
): Promise<void> {
  const { serving, faults } = members;
  const asked = serving.includes(chosen) ? chosen : serving[0];
  const entries = asked === undefined ? [] : await entriesAt(execution, asked);
  const own = entries[asked ?? 0];
  if (asked === undefined || own === undefined) return;
  const { peerURLs } = own;
  const other = entries.find((entry) => entry !== undefined && entry !== own);
  const learner = entries.find((entry) => entry?.isLearner);
  const makeLeader = (targetID: bigint) => () =>
    execution.call(asked, MaintenanceService.moveLeader, { targetID });
  const voterCount = members.withRole('voter').length;
  // A paused or isolated member may still look connected.
  const isWeak =
    isStrict &&
    serving.length < voterCount &&
    [...faults.keys()].every((one) => members.isDown(one));
  const peer = entries[serving.find((one) => one !== asked) ?? asked]!;
  if (isWeak) await execution.sleep(DISCONNECT_MS);
  execution.lines.push(`${execution.names[asked]}: membership changes that must be rejected`);
  await assertRejected(execution, {
    'add a taken peer URL': () => execution.call(asked, memberAdd, { peerURLs, isLearner: true }),
    'update to a taken peer URL':
      other && (() => execution.call(asked, memberUpdate, { ID: other.ID, peerURLs })),
    'update an unknown member': () => execution.call(asked, memberUpdate, unknown),
    'remove an unknown member': () => execution.call(asked, memberRemove, unknown),
    'promote an unknown member': () => execution.call(asked, memberPromote, unknown),
    'promote a voter': () => execution.call(asked, memberPromote, own),
    'make an unknown member the leader': makeLeader(unknown.ID),
    'make a learner the leader': learner && makeLeader(learner.ID),
    'add a voter without a quorum':
      isWeak &&
      2 * serving.length <= voterCount + 1 &&
      (() => execution.call(asked, memberAdd, { ...unknown, isLearner: false })),
    'remove a voter of the quorum':
      isWeak &&
      2 * (serving.length - 1) <= voterCount - 1 &&
      (() => execution.call(asked, memberRemove, peer)),
  });
}

export async function promoteUnstarted(
  execution: Execution,
  asked: number,
  learner: number,
): Promise<void> {
  const entry = (await entriesAt(execution, asked))[learner];
  await assertRejected(execution, {
    'promote a learner that never started':
      entry && (() => execution.call(asked, memberPromote, entry)),
  });
}

/** Returns each member's entry in the list of the one that is asked. */
async function entriesAt(
  execution: Execution,
  asked: number,
): Promise<readonly (Member | undefined)[]> {
  const reply = await memberListAt(execution, asked);
  const list = reply.type === 'served' ? reply.value.members : [];
  const urls = execution.names.map((name) => execution.cluster.peerUrl(name));
  return urls.map((url) => list.find(({ peerURLs }) => peerURLs.includes(url)));
}

async function assertRejected(execution: Execution, changes: Changes): Promise<void> {
  for (const [change, send] of Object.entries(changes)) {
    const sinceMs = performance.now();
    if (!send || (await send()).type !== 'served') continue;
    execution.lines.push(`${change} -> served`);
    const failure = {
      kind: { ...kinds.silentSafeguard, failureTitle: `The store agreed to ${change}` },
      symptom: `safeguard:${change}`,
      actual: 'served',
      expected: 'rejected',
      // The store may not yet have noticed that a member is down.
      needsRepeat: true,
    } as const;
    throw new CaseFailure(failure, sinceMs, { type: 'rejection', texts: [''] });
  }
}
