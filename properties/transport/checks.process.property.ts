/** Runs the checks of the peer transport on unmodified code. */
import { describeChecks } from '../checks/describeChecks';
import { transportChecks } from './checks';

describeChecks('the peer transport', transportChecks, {
  handshakes: 20,
  links: 20,
  wire: 50,
});
