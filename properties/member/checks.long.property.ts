/** Runs the checks of a member's components on unmodified code. */
import { describeChecks } from '../checks/describeChecks';
import { memberChecks } from './checks';

describeChecks('a member on simulated devices', memberChecks, {
  requests: 25,
  leaseTimes: 25,
  defragmentations: 30,
  steadyMemory: 8,
  transfers: 30,
  peers: 25,
  writtenCommits: 25,
  snapshotTransfers: 30,
  applyTurns: 25,
  installations: 25,
  takenSnapshots: 25,
  membershipRequests: 25,
});
