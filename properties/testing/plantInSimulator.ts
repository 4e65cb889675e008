/** Plants the bug that DEFECT names into the simulated members, when this file is loaded. */
import { StateMachine } from '../../src/reference/kv';
import { NewestSource } from '../../src/reference/kv/reads';
import { WriteSet } from '../../src/reference/kv/writeSet';
import { Driver } from '../../src/reference/member/driver';
import { Leases } from '../../src/reference/member/leases/leases';
import { FreshReads } from '../../src/simulator/invariants/reads';
import { LeaseLifetimes } from '../../src/simulator/requests/leaseLifetimes';

const defects: Readonly<Record<string, () => void>> = {
  staleReads() {
    Driver.prototype.readBarrier = (done) => done(undefined);
    // These invariants would end the run before the checker sees the stale read.
    FreshReads.prototype.served = () => undefined;
    LeaseLifetimes.prototype.asked = () => () => undefined;
  },
  onlyFirstComparisonCounts() {
    const apply = Reflect.get(StateMachine.prototype, 'apply');
    StateMachine.prototype.apply = function (command, index) {
      if (command.kind !== 'txn') return apply.call(this, command, index);
      const request = { ...command.request, compare: command.request.compare.slice(0, 1) };
      return apply.call(this, { kind: 'txn', request }, index);
    };
  },
  transactionMissesOwnWrites() {
    WriteSet.prototype.scanLive = function (range, visit) {
      new NewestSource(this['store'], this['cache']).scanLive(range, visit);
    };
  },
  snapshotLosesLeaseTimers() {
    const restored = Reflect.get(Leases.prototype, 'restored');
    // The first call comes from the start of the member, and each later one from a snapshot.
    Leases.prototype.restored = function () {
      restored.call(this);
      this.restored = () => undefined;
    };
  },
};

defects[process.env['DEFECT']!]!();
