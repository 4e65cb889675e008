/** Injectable defects in how writes are applied and stored. */
import type { Operation, WatchEvent } from '../../src/history';
import {
  addOperations,
  candidates,
  changesOf,
  isFinal,
  isUntouched,
  isPlainRead,
  keysIn,
  hasSucceeded,
  inputOf,
  buildPut,
  keyValueOfPut,
  replaceOperations,
  stateAt,
  withKeys,
  withOperations,
  type Injection,
} from './injection';
import type { RecordedRun } from './recordedRuns';

const loggedWorkloads = ['register', 'kv', 'txn', 'compaction'];
const freshValue = (run: RecordedRun, i = 0): string => `${900_000 + 10 * run.touched.length + i}`;

/** Returns the times at which no request is in flight, each with the store's revision. */
function quietMoments(
  run: RecordedRun,
): readonly { readonly time: number; readonly rev: number }[] {
  const { operations, watches = [] } = run.history;
  const completed = operations.filter((item) => item.return < Infinity);
  const events = watches.flatMap(({ responses }) => responses.filter((item) => item.events.length));
  return completed.flatMap(({ return: end }) => {
    const time = end + 1_000;
    if (completed.some((item) => item.call < time + 20_000 && item.return > end)) return [];
    const returnedRevs = completed.filter((item) => item.return < time).map(({ rev = 0 }) => rev);
    const watchedRevs = events.filter((item) => item.time! < time + 20_000).map((item) => item.rev);
    const rev = Math.max(...returnedRevs, ...watchedRevs);
    // Keep this moment only if the next revision comes from an acknowledged put that starts later.
    const next = candidates(run).find((item) => item.rev === rev + 1 && keyValueOfPut(item));
    return next !== undefined && next.call > time && rev > 3 ? [{ time, rev }] : [];
  });
}

const at = (time: number, i: number) => ({
  call: time + 2_000 * i,
  return: time + 2_000 * i + 1_000,
});

function keysOf(run: RecordedRun): readonly string[] {
  return [...new Set(candidates(run).flatMap((op) => keyValueOfPut(op)?.key ?? []))];
}

/** Returns a key's mod revision as of store revision `rev`, or 0 if it did not exist. */
function modAt(run: RecordedRun, key: string, rev: number): number {
  const writes = run.history.operations.filter((op) => {
    return hasSucceeded(op) && inputOf(op).success![0]?.key === key && op.rev! <= rev;
  });
  const last = writes.sort((a, b) => a.rev! - b.rev!).at(-1);
  return last !== undefined && inputOf(last).success![0]!.f === 'put' ? last.rev! : 0;
}

/** Replaces a key's value in every read, watch event and entry of the run's change log. */
function withValueReplaced(run: RecordedRun, key: string, from: string, to: string): RecordedRun {
  const rename = <T extends { readonly key?: string; readonly value?: unknown }>(one: T): T => {
    if ((one.key ?? key) !== key || String(one.value) !== from) return one;
    return { ...one, value: typeof one.value === 'number' ? Number(to) : to };
  };
  const renameIn = (value: unknown): unknown =>
    typeof value !== 'object' || value === null
      ? value
      : Array.isArray(value)
        ? value.map(renameIn)
        : rename(Object.fromEntries(Object.entries(value).map(([k, v]) => [k, renameIn(v)])));
  const renameInEvent = ({ prev, ...event }: WatchEvent): WatchEvent =>
    event.key === key
      ? { ...rename(event), ...(prev && { prev: rename(prev) }) }
      : { ...event, ...(prev && { prev }) };
  const { operations, watch, watches = [] } = run.history;
  const scalar = (value: unknown): unknown => rename({ value }).value;
  const changed = operations.map((one) => {
    if (one.f === 'read' && one.key === key) return { ...one, output: scalar(one.output) };
    if (one.f !== 'cas')
      return { ...one, input: renameIn(one.input), output: renameIn(one.output) };
    return one.key === key ? { ...one, input: (one.input as unknown[]).map(scalar) } : one;
  });
  const logs = watches.map((log) => {
    return {
      ...log,
      responses: log.responses.map((one) => ({ ...one, events: one.events.map(renameInEvent) })),
    };
  });
  const history = { ...run.history, operations: changed, watch: watch!.map(rename), watches: logs };
  return { ...run, history };
}

export const writeDefects: readonly Injection[] = [
  {
    name: 'the last write of a key is acknowledged and never stored',
    kind: 'lost',
    workloads: [...loggedWorkloads, 'kubernetes'],
    inject(run, pick) {
      const { operations } = run.history;
      const finals = operations.filter((op) => isFinal(run, op));
      const last = pick(finals.every(({ rev }) => rev === finals[0]!.rev) ? [finals[0]!] : []);
      const key = pick(keysOf(run));
      const put = buildPut(run, { key, value: freshValue(run) }, modAt(run, key, last.rev!));
      const rev = last.rev! + 1;
      const bumped = operations.map((op) => (op.call >= last.call && op.rev ? { ...op, rev } : op));
      return addOperations(withOperations(run, bumped, key), {
        ...put,
        ...at(last.call - 5_000, 0),
        rev,
      });
    },
  },
  {
    name: 'an acknowledged write is lost, and the next write reuses its revision',
    kind: 'lost',
    workloads: loggedWorkloads,
    inject(run, pick) {
      const { time, rev } = pick(quietMoments(run));
      const put = buildPut(run, { key: pick(keysOf(run)), value: freshValue(run) });
      return addOperations(run, { ...put, ...at(time, 0), rev: rev + 1 });
    },
  },
  {
    name: 'the store loses its most recent writes and keeps running',
    kind: 'lost',
    workloads: [...loggedWorkloads, 'kubernetes'],
    inject(run, pick) {
      const { time, rev } = pick(quietMoments(run));
      const key = pick(keysOf(run));
      const puts = Array.from({ length: pick([2, 3, 6]) }, (_, i) => {
        const guard = i === 0 ? modAt(run, key, rev) : rev + i;
        const put = buildPut(run, { key, value: freshValue(run, i) }, guard);
        return { ...put, ...at(time, i), rev: rev + i + 1 };
      });
      return addOperations(run, ...puts);
    },
  },
  {
    name: 'a write is rejected and takes effect',
    kind: 'phantom',
    inject(run, pick) {
      const loggedRevs = new Set(changesOf(run).map(({ rev }) => rev));
      const read = new Set(
        candidates(run)
          .filter(isPlainRead)
          .flatMap(keysIn)
          .map(({ mod }) => mod),
      );
      const isSeen = ({ rev }: Operation) => loggedRevs.has(rev!) && read.has(rev!);
      const write = pick(
        run.workload === 'coordination' || run.workload === 'kubernetes'
          ? []
          : candidates(run).filter((op) => keyValueOfPut(op) && isSeen(op)),
      );
      const rejection = { output: undefined, rev: undefined, mod: undefined, error: 'unavailable' };
      return replaceOperations(run, { ...write, ...rejection, outcome: 'fail' });
    },
  },
  {
    name: 'a write is applied a second time',
    kind: 'doubled',
    workloads: ['register', 'txn', 'compaction'],
    inject(run, pick) {
      // Skip puts whose value a cas or txn compares: a repeat would affect the comparison too.
      const comparisons = run.history.operations.flatMap((operation): string[] => {
        const { f, key, input } = operation;
        if (f === 'cas') return [`${key} ${(input as number[])[0]}`];
        const { compare = [] } = inputOf(operation);
        return compare.map(
          (cmp) => `${cmp.key} ${cmp.result === 'equal' ? cmp.value : cmp.target}`,
        );
      });
      const puts = candidates(run).filter((op) => {
        const { key, value } = keyValueOfPut(op) ?? {};
        return key && ![`${key} ${value}`, `${key} value`].some((it) => comparisons.includes(it));
      });
      const isRepeatOf = (op: Operation, earlier: Operation): boolean =>
        earlier.key === op.key && earlier.return < op.call;
      const second = pick(puts.filter((op) => puts.some((other) => isRepeatOf(op, other))));
      const { key, value } = keyValueOfPut(
        pick(puts.filter((other) => isRepeatOf(second, other))),
      )!;
      const rest = run.history.operations.filter((op) => op !== second);
      return withValueReplaced(
        withOperations(run, rest, key),
        key,
        keyValueOfPut(second)!.value,
        value,
      );
    },
  },
  {
    name: 'one replica misses the last write of a key',
    kind: 'diverged',
    workloads: loggedWorkloads,
    inject(run, pick) {
      const finals = run.history.operations.filter((op) => isFinal(run, op) && op.outcome === 'ok');
      const isUnused = run.touched.length === 0;
      const final = pick(finals.filter((op) => isUnused && keysIn(op).length > 0));
      const { key, mod } = pick(keysIn(final).filter((kv) => isUntouched(run, kv.key)));
      const older = stateAt(run, { ...final, key, input: {} }, mod - 1);
      const reads = run.history.operations
        .filter((op) => op.member === final.member && op.outcome === 'ok' && isPlainRead(op))
        .filter((op) => keysIn(op).some((kv) => kv.key === key && kv.mod === mod))
        .map((op) =>
          withKeys(
            op,
            keysIn(op).flatMap((kv) => (kv.key === key ? older : [kv])),
          ),
        );
      const endings = run.finalStates.map((state) =>
        state.member === final.member ? { ...state, fingerprint: 'hash 2' } : state,
      );
      const changed = replaceOperations(run, ...reads);
      return {
        ...changed,
        finalStates: endings,
        touched: [...changed.touched, final.member!, key],
      };
    },
  },
  {
    name: 'a comparison with an outdated mod revision succeeds',
    kind: 'guards',
    workloads: ['kubernetes'],
    inject(run, pick) {
      const guardOf = (op: Operation): number => Number(inputOf(op).compare![0]!.value);
      const writes = candidates(run).filter((op) => keyValueOfPut(op) && guardOf(op) > 0);
      const staleModOf = (op: Operation): number =>
        modAt(run, keyValueOfPut(op)!.key, guardOf(op) - 1);
      const write = pick(writes.filter((op) => staleModOf(op) > 0));
      const { input } = buildPut(run, keyValueOfPut(write)!, staleModOf(write));
      return replaceOperations(run, { ...write, input });
    },
  },
];
