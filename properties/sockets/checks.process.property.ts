/** Runs the checks that use real sockets and files on unmodified code. */
import { describeChecks } from '../checks/describeChecks';
import { socketChecks } from './checks';

describeChecks('a member on real sockets', socketChecks, {
  joins: 10,
  ports: 5,
  restores: 4,
  checkedStarts: 5,
  passwordChanges: 4,
});
