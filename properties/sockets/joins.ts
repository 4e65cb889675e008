/**
 * A member with an empty data directory queries its peers for the membership, over real sockets.
 * The peers disagree: they may lag, have just started, or belong to another cluster.
 */
import fc from 'fast-check';
import type { MemberRecord } from '../../src/reference/kv';
import {
  encodeMembersResponse,
  initialIdentity,
  joiningIdentity,
} from '../../src/reference/server/assembly/joining';
import { ConfigError, parseCluster } from '../../src/reference/server/config/clusterConfig';
import { closeAll, startMember } from '../../src/reference/transport/testing/tcpMember';
import { assertSame } from '../checks/assertions';
import { asyncPropertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'joins',
  sentence: 'A joiner gets its id from the most up-to-date peer, never that of a started member.',
};
const RUNS = 25;
const OWN_URL = 'http://n1.test:2380';
const ADDED_ID = 9;

/** One peer's view of the cluster. `joinerState` is its record of the joining member. */
const peerViews = fc.record({
  appliedIndex: fc.integer({ min: 1, max: 9 }),
  joinerState: fc.constantFrom('unknown', 'added', 'added', 'started'),
  /** Whether the peer has just started and knows no members. */
  isEmpty: fc.integer({ min: 0, max: 3 }).map((n) => n === 0),
  isForeign: fc.integer({ min: 0, max: 3 }).map((n) => n === 0),
});
const inputs = fc.record({
  others: fc.uniqueArray(peerViews, {
    minLength: 1,
    maxLength: 3,
    selector: ({ appliedIndex }) => appliedIndex,
  }),
  startMode: fc.constantFrom('begins', 'joins', 'joins again'),
});

type Input = ValueOf<typeof inputs>;
type PeerView = Input['others'][number];

export const checkJoins = asyncPropertyCheck(claim, inputs, run, RUNS);

async function run(input: Input): Promise<void> {
  try {
    await join(input);
  } finally {
    await closeAll();
  }
}

async function join({ others, startMode }: Input): Promise<void> {
  const describe = (view: PeerView): Uint8Array => {
    const { clusterId, self } = cluster;
    return encodeMembersResponse({
      clusterId: view.isForeign ? clusterId + 1 : clusterId,
      appliedIndex: view.appliedIndex,
      members: view.isEmpty ? [] : membersOf(view, startMode === 'begins' ? self.id : ADDED_ID),
    });
  };
  const peers = await Promise.all(
    others.map((view, i) => startMember(i + 2, { handleQuery: () => describe(view) })),
  );
  const urls = peers.map(({ id, transport }) => `n${id}=http://127.0.0.1:${transport.port}`);
  const cluster = parseCluster('n1', [`n1=${OWN_URL}`, ...urls].join(','), 'test');
  const silent = { warn: (): void => undefined };
  const pendingIdentity =
    startMode === 'begins'
      ? initialIdentity(cluster, undefined)
      : joiningIdentity(cluster, undefined, startMode === 'joins', silent).then(
          ({ identity }) => identity,
        );
  const outcome = await pendingIdentity.then(
    ({ memberId }) => memberId,
    (error: unknown) => {
      if (error instanceof ConfigError) return 'refused';
      throw error;
    },
  );
  assertSame('the member id', outcome, expectedId({ others, startMode }, cluster.self.id));
}

function membersOf({ joinerState }: PeerView, id: number): readonly MemberRecord[] {
  const other = record(7, 'http://n7.test:2380', true);
  return joinerState === 'unknown'
    ? [other]
    : [other, record(id, OWN_URL, joinerState === 'started')];
}

function record(id: number, peerUrl: string, hasStarted: boolean): MemberRecord {
  const clientUrls = hasStarted ? [`http://n${id}.test:2379`] : [];
  return { id, name: '', peerUrls: [peerUrl], clientUrls, isLearner: false };
}

function expectedId({ others, startMode }: Input, ownId: number): number | 'refused' {
  const [newestView] = others
    .filter(({ isEmpty }) => !isEmpty)
    .sort((a, b) => b.appliedIndex - a.appliedIndex);
  if (startMode === 'begins') {
    return newestView?.joinerState === 'started' && !newestView.isForeign ? 'refused' : ownId;
  }
  if (newestView === undefined || newestView.joinerState === 'unknown') return 'refused';
  return newestView.joinerState === 'started' && startMode === 'joins' ? 'refused' : ADDED_ID;
}
