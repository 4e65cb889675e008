/** All cluster tests: short ones (situations) for `verify`, long ones (scenarios) for `chaos`. */
import { crashes, shortCrashSweep } from '../searches/crashes/crashes';
import { corruption } from '../searches/corruption/corruption';
import { acknowledgedKeySituations } from './durability/acknowledgedKeys';
import { allFaultsScenario, faultScenarios } from './durability/faultRuns';
import { pairSituations } from './durability/pairs';
import { exploreScenario } from '../searches/explore/explore';
import { listWithoutDatabase, watchAfterRaces } from './kubernetes';
import { leaseExpirySituations } from './leases/expiry';
import { leases } from './leases/manyLeases';
import { renewalSituations } from './leases/renewals';
import { revokedWhileRenewed } from './leases/revocations';
import { progressUnderSmallFaults, flappingFollower } from './liveness/smallFaults';
import { startUpSituation } from './liveness/startUp';
import { locksUnderKills } from './locks/locks';
import { longLifeSituations } from './longLives/longLives';
import { listsUnderFaults } from './members/lists';
import { membershipSituations } from './members/membership';
import { outsiderSituations } from './members/outsiders';
import { removedLeaderReads } from './members/removedLeaders';
import { messages } from '../searches/messages/messages';
import { permissionSituations } from '../searches/permissions/permissions';
import { withAftermathChecks } from '../harness/aftermath';
import { costSituations } from './resources/costs';
import { easegress } from './resources/easegress';
import { leakSituations } from '../leaks/tests';
import { memoryScenario } from './resources/memory';
import { savedSituations } from '../harness/savedPlans';
import type { Scenario } from '../harness/scenario';
import type { Situation } from '../harness/situation';
import { snapshot } from './snapshots/interrupted';
import { lag } from './snapshots/lag';
import { fullDiskDefrag } from './space/fullDisks';
import { maintenance } from './space/maintenance';
import { watchResponseSituations } from './watches/responses';
import { eventsBesideReads } from './watches/sharedConnections';
import { watchers } from './watches/slowWatchers';
import { watchStartSituations } from './watches/starts';

export type { Scenario } from '../harness/scenario';

export const situations: readonly Situation[] = [
  shortCrashSweep,
  ...acknowledgedKeySituations,
  ...savedSituations,
  ...[...watchStartSituations, ...watchResponseSituations].map(withAftermathChecks),
  ...membershipSituations,
  ...renewalSituations,
  revokedWhileRenewed,
  ...leaseExpirySituations,
  withAftermathChecks(locksUnderKills),
  listWithoutDatabase,
  withAftermathChecks(watchAfterRaces),
  progressUnderSmallFaults,
  flappingFollower,
  startUpSituation,
  fullDiskDefrag,
  removedLeaderReads,
  ...outsiderSituations,
  listsUnderFaults,
  ...longLifeSituations.map(withAftermathChecks),
  ...pairSituations,
  ...permissionSituations,
  eventsBesideReads,
  ...costSituations,
  ...leakSituations,
];

/** All scenarios. The timed ones run first, each group in this order. */
export const scenarios: readonly Scenario[] = [
  ...faultScenarios,
  lag,
  snapshot,
  memoryScenario,
  easegress,
  watchers,
  leases,
  maintenance,
  allFaultsScenario,
  crashes,
  messages,
  corruption,
  exploreScenario,
];
