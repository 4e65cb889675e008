/**
 * Decides which component checks (tests of one module, without a simulated cluster) run at each
 * seed of a mutation test. Leaving a check out of the schedule is a compile error.
 */
import type { AsyncComponentCheck, ComponentCheck, ComponentFinding } from '../checks/check';
import { kvChecks } from '../kv/checks';
import { memberChecks } from '../member/checks';
import { raftChecks } from '../raft/checks';
import { serverChecks } from '../server/checks';
import { simulatorChecks } from '../simulator/checks';
import { socketChecks } from '../sockets/checks';
import { storageChecks } from '../storage/checks';
import { transportChecks } from '../transport/checks';

const checks = {
  ...kvChecks,
  ...memberChecks,
  ...raftChecks,
  ...serverChecks,
  ...simulatorChecks,
  ...storageChecks,
  ...transportChecks,
};

/**
 * The seeds at which a check runs. To keep each seed fast, some checks run only on odd or even
 * seeds. A `rarely` check is as slow as a simulation, so it runs once per `SEEDS_PER_CYCLE` seeds.
 */
type Frequency = 'always' | 'odd' | 'even' | 'rarely';

/** How often each check runs. Checks run in this order, cheap ones first. */
const checkSchedule: Readonly<Record<keyof typeof checks, Frequency>> = {
  sequentialModel: 'always',
  transactions: 'always',
  logDamage: 'always',
  wire: 'always',
  followerLog: 'always',
  handshakes: 'always',
  requests: 'always',
  transfers: 'odd',
  peers: 'odd',
  writtenCommits: 'even',
  snapshotTransfers: 'odd',
  tallies: 'odd',
  laggards: 'even',
  applyTurns: 'even',
  closedStores: 'odd',
  scrapes: 'even',
  installations: 'odd',
  helpedFollowers: 'even',
  takenSnapshots: 'even',
  logSpace: 'odd',
  membershipRequests: 'odd',
  handovers: 'odd',
  cores: 'always',
  follower: 'odd',
  watches: 'odd',
  longLog: 'odd',
  compactions: 'odd',
  partedReads: 'odd',
  snapshotDamage: 'odd',
  lessor: 'odd',
  busyKeys: 'odd',
  services: 'odd',
  renewals: 'odd',
  administration: 'odd',
  savedSnapshots: 'odd',
  openings: 'odd',
  reconfiguration: 'odd',
  autoCompaction: 'odd',
  rangeTurns: 'odd',
  snapshotFiles: 'even',
  restartedState: 'even',
  logRestarts: 'even',
  leases: 'even',
  leaseTimes: 'even',
  clusterRecords: 'even',
  permissions: 'odd',
  replacedLeaders: 'odd',
  defragmentations: 'even',
  slowReaders: 'even',
  watchStreams: 'even',
  links: 'even',
  corruption: 'even',
  memberFiles: 'even',
  locks: 'even',
  laggingMember: 'even',
  idleMemory: 'even',
  innerWatches: 'even',
  leaseSecrets: 'odd',
  servicePermissions: 'odd',
  fileSyncs: 'even',
  memberUrls: 'odd',
  logins: 'even',
  health: 'even',
  publications: 'odd',
  rangeStreams: 'odd',
  steadyMemory: 'rarely',
  stateFiles: 'rarely',
  largeEntries: 'rarely',
  largeStates: 'rarely',
};

const SEEDS_PER_CYCLE = 13;
/** First seed that runs an expensive check. Most mutants are killed before it. */
const FIRST_RARE_SEED = 4;

function checksAt(frequency: Frequency): readonly ComponentCheck[] {
  const names = Object.keys(checkSchedule) as (keyof typeof checks)[];
  return names.filter((name) => checkSchedule[name] === frequency).map((name) => checks[name]);
}

const everySeedChecks = checksAt('always');
const oddSeedChecks = checksAt('odd');
const evenSeedChecks = checksAt('even');
const rareChecks = checksAt('rarely');

/** Runs the checks scheduled for this seed, and returns the first failure. */
export function checkWithoutClients(seed: number): ComponentFinding | undefined {
  const parityChecks = seed % 2 === 1 ? oddSeedChecks : evenSeedChecks;
  const rare = rareChecks[(seed % SEEDS_PER_CYCLE) - FIRST_RARE_SEED];
  for (const check of [...everySeedChecks, ...parityChecks, ...(rare ? [rare] : [])]) {
    const finding = check(seed);
    if (finding !== undefined) return finding;
  }
  return undefined;
}

const allSocketChecks: readonly AsyncComponentCheck[] = Object.values(socketChecks);
const FIRST_SOCKET_SEED = FIRST_RARE_SEED + rareChecks.length;

/** Runs the check on real sockets that is scheduled for this seed; most seeds have none. */
export async function checkOnSockets(seed: number): Promise<ComponentFinding | undefined> {
  return allSocketChecks[(seed % SEEDS_PER_CYCLE) - FIRST_SOCKET_SEED]?.(seed);
}
