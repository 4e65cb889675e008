/** All cluster tests: short ones (situations) for `verify`, long ones (scenarios) for `chaos`. */
import { crashes, shortCrashSweep } from './crashes/sweep';
import { corruption } from './durability/corruption';
import {
  disk,
  killScenario,
  membership,
  network,
  partitionScenario,
  power,
  rolling,
  allFaultsScenario,
} from './durability/faultRuns';
import { pairSituations } from './durability/pairs';
import { exploreScenario } from './explore/explore';
import { kubernetesSituations } from './kubernetes';
import { leases } from './leases/manyLeases';
import { leaseSituations } from './leases/renewals';
import { smallFaultSituations } from './liveness/smallFaults';
import { startUpSituation } from './liveness/startUp';
import { lockSituations } from './locks/locks';
import { longLifeSituations } from './longLives/longLives';
import { memberListSituations } from './members/lists';
import { membershipSituations } from './members/membership';
import { outsiderSituations } from './members/outsiders';
import { removedLeaderSituations } from './members/removedLeaders';
import { messages } from './messages/messages';
import { permissionSituations } from './permissions/permissions';
import { costSituations } from './resources/costs';
import { easegress } from './resources/easegress';
import { memorySituations } from './resources/heldMemory';
import { leftoverSituations } from './resources/leftovers';
import { memoryScenario } from './resources/memory';
import { savedSituations } from './savedPlans';
import type { Scenario } from './scenario';
import type { Situation } from './situation';
import { snapshot } from './snapshots/interrupted';
import { lag } from './snapshots/lag';
import { fullDiskSituations } from './space/fullDisks';
import { maintenance } from './space/maintenance';
import { watchResponseSituations } from './watches/responses';
import { sharedConnectionSituations } from './watches/sharedConnections';
import { watchers } from './watches/slowWatchers';
import { watchStartSituations } from './watches/starts';

export { runSituations } from './runSituations';
export { runScenarioList } from './runScenarios';
export type { Scenario } from './scenario';

const situationGroups: readonly (readonly Situation[])[] = [
  [shortCrashSweep],
  savedSituations,
  watchStartSituations,
  watchResponseSituations,
  membershipSituations,
  leaseSituations,
  lockSituations,
  kubernetesSituations,
  smallFaultSituations,
  [startUpSituation],
  fullDiskSituations,
  removedLeaderSituations,
  outsiderSituations,
  memberListSituations,
  longLifeSituations,
  leftoverSituations,
  pairSituations,
  permissionSituations,
  sharedConnectionSituations,
  costSituations,
  memorySituations,
];

export const situations: readonly Situation[] = situationGroups.flat();

/** All scenarios. The timed ones run first, each group in this order. */
export const scenarios: readonly Scenario[] = [
  killScenario,
  partitionScenario,
  network,
  disk,
  power,
  rolling,
  membership,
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
