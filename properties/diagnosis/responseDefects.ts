/** Injectable defects that corrupt responses while the store keeps all of its data. */
import type { LeaseKeepAliveOutput, Operation, RangeOutput, TxnOutput } from '../../src/history';
import {
  addOperations,
  candidates,
  changesOf,
  isFinal,
  isPlainRead,
  keysIn,
  keyValueOfPut,
  inputOf,
  putsSeenBy,
  replaceOperations,
  revisionBefore,
  stateAt,
  withKeys,
  type Injection,
  type Chooser,
} from './injection';
import type { RecordedRun } from './recordedRuns';

const dataWorkloads = ['register', 'kv', 'txn', 'compaction', 'kubernetes'];
const txnWorkloads = ['txn', 'compaction'];

const readsOf = (run: RecordedRun): readonly Operation[] => candidates(run).filter(isPlainRead);

/** Picks a read, and makes it return the state from before a put that it should have seen. */
function staleRead(
  run: RecordedRun,
  pick: Chooser,
): { readonly read: Operation; readonly rev: number } {
  const read = pick(readsOf(run).filter((op) => putsSeenBy(run, op).length > 0));
  const rev = pick(putsSeenBy(run, read)).rev! - 1;
  return { read: withKeys(read, stateAt(run, read, rev)), rev };
}

/** Returns the puts whose revision appears in a watch or in the run's change log. */
function confirmedPuts(run: RecordedRun): readonly Operation[] {
  const loggedRevisions = new Set(changesOf(run).map(({ rev }) => rev));
  return candidates(run).filter((op) => keyValueOfPut(op) && loggedRevisions.has(op.rev!));
}

function withOneKeyChanged(run: RecordedRun, pick: Chooser, change: object): RecordedRun {
  const read = pick(readsOf(run).filter((op) => keysIn(op).length > 0));
  const [first, ...others] = keysIn(read);
  return replaceOperations(run, withKeys(read, [{ ...first!, ...change }, ...others]));
}

export const responseDefects: readonly Injection[] = [
  {
    name: 'a read is served from an old state, with its old revision',
    kind: 'stale',
    workloads: dataWorkloads,
    inject(run, pick) {
      const { read, rev } = staleRead(run, pick);
      return replaceOperations(run, { ...read, rev });
    },
  },
  {
    name: 'a read is served from an old state, with the current revision',
    kind: 'stale',
    workloads: dataWorkloads,
    inject: (run, pick) => replaceOperations(run, staleRead(run, pick).read),
  },
  {
    name: 'a restarted member serves reads before it has caught up',
    kind: 'stale',
    workloads: dataWorkloads,
    inject(run, pick) {
      const restart = pick(run.history.faults.filter(({ phase }) => phase === 'heal'));
      const laterReads = readsOf(run).filter((op) => {
        return op.member === restart.targets[0] && op.call > restart.time;
      });
      const reads = laterReads.slice(0, pick([3, 8, 20]));
      const rev = pick(reads.flatMap((op) => putsSeenBy(run, op))).rev! - 1;
      const stale = reads.filter((op) => op.rev! > rev);
      return replaceOperations(
        run,
        ...stale.map((op) => ({ ...withKeys(op, stateAt(run, op, rev)), rev })),
      );
    },
  },
  {
    name: 'one member returns stale data in the final reads',
    kind: 'stale',
    workloads: ['register', 'kv', 'txn', 'compaction'],
    inject(run, pick) {
      const finalReads = run.history.operations.filter(
        (op) => isFinal(run, op) && op.outcome === 'ok',
      );
      const read = pick(
        finalReads.filter(
          (op) => !run.touched.includes(op.member!) && putsSeenBy(run, op).length > 0,
        ),
      );
      const rev = pick(putsSeenBy(run, read)).rev! - 1;
      const all = finalReads.filter(({ member }) => member === read.member);
      return replaceOperations(
        run,
        ...all.map((op) => ({ ...withKeys(op, stateAt(run, op, rev)), rev })),
      );
    },
  },
  {
    name: 'an up-to-date read has an old header revision',
    kind: 'revisionsBack',
    workloads: dataWorkloads,
    inject(run, pick) {
      const read = pick(readsOf(run).filter((op) => putsSeenBy(run, op).length > 0));
      return replaceOperations(run, { ...read, rev: pick(putsSeenBy(run, read)).rev! - 1 });
    },
  },
  {
    name: 'a write has an old header revision',
    kind: 'revisionsBack',
    inject(run, pick) {
      const write = pick(confirmedPuts(run).filter((op) => revisionBefore(run, op.call) > 4));
      return replaceOperations(run, {
        ...write,
        rev: revisionBefore(run, write.call) - pick([1, 2, 3]),
      });
    },
  },
  {
    name: 'a write has a header revision from the future',
    kind: 'wrongRevisions',
    inject(run, pick) {
      const write = pick(confirmedPuts(run));
      return replaceOperations(run, { ...write, rev: write.rev! + pick([8, 20, 1_000]) });
    },
  },
  {
    name: 'a response has no header',
    kind: 'headers',
    workloads: ['register', 'kv', 'txn', 'compaction', 'coordination'],
    inject: (run, pick) => replaceOperations(run, { ...pick(readsOf(run)), rev: undefined }),
  },
  {
    name: "two transactions get each other's responses",
    kind: 'response-shape',
    workloads: txnWorkloads,
    inject(run, pick) {
      const sizeOf = ({ output }: Operation): number => (output as TxnOutput).results.length;
      const all = candidates(run).filter((op) => inputOf(op).compare?.length === 0);
      const a = pick(all);
      const b = pick(all.filter((op) => sizeOf(op) !== sizeOf(a)));
      const withResult = (to: Operation, { output, rev }: Operation) => ({ ...to, output, rev });
      return replaceOperations(run, withResult(a, b), withResult(b, a));
    },
  },
  {
    name: 'a read of a register gets the value of another key',
    kind: 'impossible',
    workloads: ['register'],
    inject(run, pick) {
      const reads = readsOf(run).filter(({ output }) => output !== null);
      const read = pick(reads);
      const { output, mod } = pick(
        reads.filter((op) => op.key !== read.key && op.rev! <= read.rev!),
      );
      return replaceOperations(run, { ...read, output, mod });
    },
  },
  {
    name: 'a read returns a value that nobody wrote',
    kind: 'snapshots',
    workloads: txnWorkloads,
    inject: (run, pick) => withOneKeyChanged(run, pick, { value: 'garbage' }),
  },
  {
    name: 'a read returns the wrong version',
    kind: 'versions',
    workloads: txnWorkloads,
    inject: (run, pick) => withOneKeyChanged(run, pick, { version: 777 }),
  },
  {
    name: 'a read returns the wrong count',
    kind: 'keyCounts',
    workloads: txnWorkloads,
    inject(run, pick) {
      const read = pick(readsOf(run));
      const output = read.output as RangeOutput;
      return replaceOperations(run, { ...read, output: { ...output, count: output.count + 3 } });
    },
  },
  {
    name: 'a list omits a key although it includes newer keys',
    kind: 'incomplete',
    workloads: ['txn', 'compaction', 'kubernetes'],
    inject(run, pick) {
      const omittablePuts = (read: Operation): readonly Operation[] =>
        putsSeenBy(run, read).filter((put) => keysIn(read).some(({ mod }) => mod > put.rev!));
      const read = pick(readsOf(run).filter((op) => omittablePuts(op).length > 0));
      const { key } = keyValueOfPut(pick(omittablePuts(read)))!;
      return replaceOperations(
        run,
        withKeys(
          read,
          keysIn(read).filter((kv) => kv.key !== key),
        ),
      );
    },
  },
  {
    name: 'a compacted revision is still served',
    kind: 'compactionIgnored',
    workloads: ['compaction'],
    inject(run, pick) {
      const compacted = (op: Operation): number => inputOf(op).revision!;
      const compaction = pick(
        candidates(run).filter((op) => op.f === 'compact' && compacted(op) > 2),
      );
      const read = pick(
        readsOf(run).filter((op) => op.call > compaction.return && !inputOf(op).end),
      );
      const revision = compacted(compaction) - 1;
      return replaceOperations(run, {
        ...withKeys(read, stateAt(run, read, revision)),
        input: { revision },
      });
    },
  },
  {
    name: 'a second client acquires a lock that is held',
    kind: 'twoHolders',
    workloads: ['coordination'],
    inject(run, pick) {
      const acquisition = pick(candidates(run).filter(({ f }) => f === 'acquire'));
      const { f, key, input, call, rev, member } = acquisition;
      const output = { ...(acquisition.output as object), lease: '1' };
      const other = { f, key, input, output, call, return: acquisition.return, rev, member };
      return addOperations(run, { ...other, process: 1 + acquisition.process });
    },
  },
  {
    name: 'a lease is gone right after it was renewed',
    kind: 'earlyExpiry',
    workloads: ['coordination'],
    inject(run, pick) {
      const { operations } = run.history;
      const leaseOf = (op: Operation): unknown => inputOf(op).lease;
      const isRevoked = (renewal: Operation): boolean =>
        operations.some((op) => op.f === 'leaseRevoke' && leaseOf(op) === leaseOf(renewal));
      const renewal = pick(
        candidates(run).filter((op) => {
          return (
            op.f === 'leaseKeepAlive' &&
            (op.output as LeaseKeepAliveOutput).ttlSeconds > 0 &&
            !isRevoked(op)
          );
        }),
      );
      const { input, rev, member, return: end } = renewal;
      const times = { call: end + 1_000, return: end + 2_000 };
      return addOperations(run, {
        f: 'leaseKeepAlive',
        input,
        output: { ttlSeconds: 0 },
        rev,
        member,
        ...times,
      });
    },
  },
];
