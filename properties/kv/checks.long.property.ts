/** Runs the checks of the state machine on unmodified code. */
import { describeChecks } from '../checks/describeChecks';
import { kvChecks } from './checks';

describeChecks('the key-value state machine', kvChecks, {
  sequentialModel: 40,
  transactions: 20,
  follower: 25,
  busyKeys: 20,
  compactions: 20,
  partedReads: 30,
  restartedState: 25,
  stateFiles: 25,
  clusterRecords: 20,
  permissions: 25,
  lessor: 20,
  closedStores: 15,
  largeStates: 3,
  watches: 40,
  slowReaders: 25,
});
