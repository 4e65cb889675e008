/** Plants a bug when loaded: simulated members serve reads locally, without asking a quorum. */
import { Driver } from '../../src/reference/member/driver';
import { FreshReads } from '../../src/simulator/invariants/reads';

Driver.prototype.readBarrier = (done) => done(undefined);
// Disable this invariant, which would end the run before the checker sees the stale read.
FreshReads.prototype.served = () => undefined;
