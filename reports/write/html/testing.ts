/** Runs for the tests of the HTML report, with one finding for each form of counterexample. */
import { findingOf, type Category, type FindingDetails } from '../../../models/check';
import type { FaultRecord, Operation } from '../../../src/history';
import { comparisonLines, failed, OFFENDING_MARK, withSteps } from '../../result/checkResults';
import type {
  Counterexample,
  NamedHistory,
  PropertyResult,
  RunReport,
} from '../../result/runReport';
import { sampleReport } from '../../result/testing';

/** Returns 60 operations of 10 ms each, one every 100 ms. A fault lasts from 2 s to 3 s. */
function historyNamed(name: string): NamedHistory {
  const operations = Array.from({ length: 60 }, (_, id): Operation => {
    const isWrite = id % 2 === 1;
    const value = id === 40 && name === 'kv' ? 'stale' : id;
    return {
      id,
      process: id % 4,
      f: isWrite ? 'write' : 'read',
      key: 'k0',
      input: isWrite ? value : undefined,
      output: isWrite ? undefined : value,
      call: id * 1e8,
      return: id * 1e8 + 1e7,
      outcome: 'ok',
      member: 'm1',
    };
  });
  const faults = (['inject', 'healed'] as const).map((phase, i): FaultRecord => {
    return { fault: 'kill leader', phase, targets: ['m1'], time: (2 + i) * 1e9 };
  });
  return { name, history: { meta: {}, operations, faults } };
}

export function failure(
  id: string,
  category: Category,
  details: FindingDetails,
  counterexample?: Omit<Counterexample, 'title'>,
): PropertyResult {
  const finding = findingOf({ kind: id, category, failureTitle: `Defect of ${id}` }, details);
  const example = counterexample && { title: details.observed, ...counterexample };
  // Without steps of its own, the counterexample is as an older version stored it.
  return {
    ...failed({ id, title: `Check ${id}` }, {}, finding),
    ...(example && { counterexample: example }),
  };
}

/** A failure of a request search: its lines have no times. */
export const requestFailure: PropertyResult = failure(
  'requests',
  'data',
  {
    observed: 'get "a": no keys; expected: one key',
    actual: 'no keys',
    expected: 'one key',
    step: { text: 'get "a"' },
  },
  {
    lines: [
      'm1: put "a" -> ok',
      'm1: get "a" -> no keys',
      ...withSteps(comparisonLines('no keys', 'one key')).lines,
    ],
  },
);

/** A failure of a rule: its lines are operations of the history `kv`. */
export const operationFailure: PropertyResult = failure(
  'kv/fresh',
  'reads',
  { observed: 'a read was stale', step: { text: 'read k0 -> stale', operationId: 40, seconds: 4 } },
  {
    lines: [
      '1.100000 .. 1.110000 s  m1  process 3: write k0 11 -> ok',
      '4.000000 .. 4.010000 s  m1  process 0: read k0 -> stale',
    ],
    history: 'kv',
    operationIds: [11, 40],
  },
);

/** A failure whose offending step is a watch response, which is not an operation. */
export const watchFailure: PropertyResult = failure(
  'watch-ordered',
  'events',
  { observed: 'events went back', step: { text: 'watch w received revision 7', seconds: 2.5 } },
  {
    lines: ['2.400000 s  revision 8', '2.500000 s  revision 7', '2.600000 s  revision 9'],
    history: 'register',
    operationIds: [],
  },
);

/** A failure of a situation: its trace has a mark, and its times belong to no stored history. */
export const situationFailure: PropertyResult = failure(
  'situations/lock',
  'api',
  { observed: 'the lock was granted', step: { text: 'lock "q"', seconds: 0.2 } },
  {
    lines: [`0.200 s  lock "q" -> ok${OFFENDING_MARK}`, `0.300 s  lock "q" -> ${'x'.repeat(200)}`],
  },
);

export function runWith(...properties: readonly PropertyResult[]): RunReport {
  const histories = ['register', 'kv'].map(historyNamed);
  return { ...sampleReport(), title: 'verify etcd', properties, histories, series: [], notes: [] };
}

export function passingRun(): RunReport {
  const { properties } = sampleReport();
  return runWith(...properties.filter(({ verdict }) => verdict === 'ok' || verdict === 'skipped'));
}

export function failingRun(): RunReport {
  const symptom = failure('kv/revisions', 'reads', { observed: 'went back' }, { lines: ['7, 6'] });
  return runWith(
    situationFailure,
    watchFailure,
    operationFailure,
    { ...symptom, symptomOf: operationFailure.id },
    requestFailure,
    ...sampleReport().properties.filter(({ verdict }) => verdict !== 'fail'),
  );
}
