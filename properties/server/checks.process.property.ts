/** Runs the checks of the server's services on unmodified code. */
import { describeChecks } from '../checks/describeChecks';
import { serverChecks } from './checks';

describeChecks('the server', serverChecks, {
  services: 30,
  administration: 25,
  renewals: 25,
  scrapes: 15,
  helpedFollowers: 15,
  savedSnapshots: 25,
  openings: 25,
  watchStreams: 40,
  autoCompaction: 30,
  corruption: 15,
  memberFiles: 15,
  locks: 25,
  laggingMember: 15,
  idleMemory: 15,
  innerWatches: 15,
  leaseSecrets: 15,
  servicePermissions: 15,
  memberUrls: 15,
  logins: 15,
  health: 15,
  publications: 15,
  rangeStreams: 20,
  rangeTurns: 30,
  reconfiguration: 30,
});
