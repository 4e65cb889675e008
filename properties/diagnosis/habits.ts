/**
 * Rewrites a whole run as a store with an unusual habit would have responded. No habit changes a
 * value or its time, so none may ever be reported as a loss.
 */
import { renumbered } from '../../models/rules/causes/gaps';
import type { Operation } from '../../src/history';
import { COMPACTION_KEY } from '../../src/etcd/kubernetes/compactor';
import { inputOf, keyValueOfPut, withOperations, type Chooser } from './injection';
import type { RecordedRun } from './recordedRuns';

export type Habit = (run: RecordedRun, pick: Chooser) => RecordedRun;

function mapOperations(run: RecordedRun, map: (one: Operation) => Operation): RecordedRun {
  return withOperations(run, run.history.operations.map(map));
}

function mapHistory(run: RecordedRun, map: (revision: number) => number): RecordedRun {
  return { ...run, history: renumbered(run.history, map) };
}

function someRevision({ history }: RecordedRun, pick: Chooser): number {
  return pick(history.operations.flatMap(({ rev }) => rev ?? []));
}

const blank = { kvs: [{ key: '', value: '', mod: 0, version: 0 }], count: 1, more: false };

/** The habits that Kubernetes tolerates. */
export const harmlessHabits = {
  'leaves gaps between revisions': (run) => {
    const spread = mapHistory(run, (revision) => 3 * revision - 2);
    const watches = spread.history.watches!.map((log) => {
      const { revision = 0 } = log.request;
      // A client resumes at the number after the last revision that it saw.
      return revision > 1 ? { ...log, request: { ...log.request, revision: revision - 2 } } : log;
    });
    return { ...spread, history: { ...spread.history, watches } };
  },
  'has no header in responses about leases': (run) =>
    mapOperations(run, (one) => (one.f.startsWith('lease') ? { ...one, rev: undefined } : one)),
  "declines Kubernetes' compaction": (run) =>
    mapOperations(run, (one) =>
      one.outcome === 'ok' && inputOf(one).compare?.[0]?.key === COMPACTION_KEY
        ? { ...one, rev: undefined, output: { succeeded: false, results: [blank] } }
        : one,
    ),
} satisfies Record<string, Habit>;

export const habits: Readonly<Record<string, Habit>> = {
  ...harmlessHabits,
  'has no revision in any header': (run) =>
    mapOperations(run, (one) => ({ ...one, rev: undefined })),
  'has no revision in the headers of writes': (run) =>
    mapOperations(run, (one) => (keyValueOfPut(one) ? { ...one, rev: undefined } : one)),
  'reads the header revision some time after a write': (run) =>
    mapOperations(run, (one) => (one.rev ? { ...one, rev: one.rev + (one.id % 4) } : one)),
  'counts revisions separately at one member': (run, pick) => {
    const offset = pick([1, 5, 100]);
    const shifted = (one: Operation): Operation => renumbered(one, (revision) => revision + offset);
    return mapOperations(run, (one) => (one.member === 'm2' ? shifted(one) : one));
  },
  'numbers writes in another order than it applies them': (run) =>
    mapHistory(run, (revision) => (revision > 1 ? revision ^ 1 : revision)),
  'gives two writes one revision': (run) => mapHistory(run, (revision) => (revision >> 1) + 1),
  'forgets its revision, but keeps its data': (run, pick) => {
    const last = someRevision(run, pick);
    return mapHistory(run, (revision) => (revision > last ? revision - last + 1 : revision));
  },
};
