/** Runs the checks of the Raft core on unmodified code. */
import { describeChecks } from '../checks/describeChecks';
import { raftChecks } from './checks';

describeChecks('the Raft core', raftChecks, {
  followerLog: 25,
  cores: 40,
  tallies: 10,
  laggards: 100,
  handovers: 25,
  replacedLeaders: 40,
});
