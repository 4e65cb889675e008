/** The checks of the log and snapshot stores, keyed by their names in `expectedKillers`. */
import { checkFileSyncs } from './fileSyncs';
import { checkLargeEntries } from './largeEntries';
import { checkLogDamage } from './logDamage';
import { checkLogRestarts } from './logRestarts';
import { checkLogSpace } from './logSpace';
import { checkLongLog } from './longLog';
import { checkSnapshotDamage } from './snapshotDamage';
import { checkSnapshotFiles } from './snapshotFiles';

export const storageChecks = {
  logDamage: checkLogDamage,
  longLog: checkLongLog,
  logSpace: checkLogSpace,
  largeEntries: checkLargeEntries,
  logRestarts: checkLogRestarts,
  snapshotDamage: checkSnapshotDamage,
  snapshotFiles: checkSnapshotFiles,
  fileSyncs: checkFileSyncs,
} as const;
