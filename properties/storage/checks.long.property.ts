/** Runs the checks of the log and snapshot stores on unmodified code. */
import { describeChecks } from '../checks/describeChecks';
import { storageChecks } from './checks';

describeChecks('log and snapshot storage', storageChecks, {
  logDamage: 25,
  longLog: 10,
  logSpace: 25,
  largeEntries: 5,
  logRestarts: 30,
  snapshotDamage: 25,
  snapshotFiles: 30,
  fileSyncs: 15,
});
