/** The component checks of the gRPC services, keyed by the names in `expectedKillers`. */
import { checkAdministration } from './administration';
import { checkAutoCompaction } from './autoCompaction';
import { checkCorruption } from './corruption';
import { checkHealthAnswers } from './health';
import { checkSnapshotCatchUp } from './helpedFollowers';
import { checkIdleMemory } from './idleMemory';
import { checkInnerWatches } from './innerWatches';
import { checkLaggingMember } from './laggingMember';
import { checkLeaseSecrets } from './leaseSecrets';
import { checkLocks } from './locks';
import { checkLogins } from './logins';
import { checkMemberFiles } from './memberFiles';
import { checkMemberUrls } from './memberUrls';
import { checkOpenings } from './openings';
import { checkPublications } from './publications';
import { checkRangeStreams } from './rangeStreams';
import { checkRangeTurns } from './rangeTurns';
import { checkReconfiguration } from './reconfiguration';
import { checkRenewals } from './renewals';
import { checkSavedSnapshots } from './savedSnapshots';
import { checkScrapes } from './scrapes';
import { checkServicePermissions } from './servicePermissions';
import { checkServices } from './services';
import { checkWatchStreams } from './watchStreams';

export const serverChecks = {
  services: checkServices,
  administration: checkAdministration,
  renewals: checkRenewals,
  scrapes: checkScrapes,
  helpedFollowers: checkSnapshotCatchUp,
  savedSnapshots: checkSavedSnapshots,
  openings: checkOpenings,
  watchStreams: checkWatchStreams,
  autoCompaction: checkAutoCompaction,
  corruption: checkCorruption,
  memberFiles: checkMemberFiles,
  locks: checkLocks,
  laggingMember: checkLaggingMember,
  idleMemory: checkIdleMemory,
  innerWatches: checkInnerWatches,
  leaseSecrets: checkLeaseSecrets,
  servicePermissions: checkServicePermissions,
  memberUrls: checkMemberUrls,
  logins: checkLogins,
  health: checkHealthAnswers,
  publications: checkPublications,
  rangeStreams: checkRangeStreams,
  rangeTurns: checkRangeTurns,
  reconfiguration: checkReconfiguration,
} as const;
