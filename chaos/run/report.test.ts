/** Tests merging several runs into one report. */
import { diagnose, type CheckResult, type PropertyResult } from '../../reports';
import type { ChaosResult } from '../stage/options';
import { reportOf } from './report';

function runOf(name: string, verdict: PropertyResult['verdict'], events: number): ChaosResult {
  const evidence = { operations: 10, counts: { events } };
  const failure = { reason: `event ${events}`, counterexample: { title: '', lines: [name] } };
  const property = {
    id: 'ordered',
    promise: 'ordered',
    title: 'In order',
    evidence,
    ...(verdict === 'fail' && failure),
  };
  return {
    name,
    seed: 'a',
    startedAt: '',
    seconds: 1,
    faults: [],
    series: [],
    notes: [],
    target: { name: 'etcd', how: '', memberCount: 3 },
    properties: [{ ...property, verdict } as unknown as CheckResult],
    history: { name, history: { meta: {}, operations: [], faults: [] } },
  };
}

it("a merged report sums a check's evidence only over runs where it was conclusive", () => {
  const runs = [runOf('kv', 'ok', 5), runOf('txn', 'unknown', 700), runOf('register', 'ok', 3)];
  const { properties } = reportOf(runs, { title: '', command: '' });
  expect(properties).toMatchObject([
    { verdict: 'ok', evidence: { operations: 20, counts: { events: 8 } } },
  ]);
});

it('a merged report names every run in which a shared check failed', () => {
  const runs = [runOf('kv', 'ok', 5), runOf('txn', 'fail', 7), runOf('register', 'fail', 3)];
  const lines = ['txn', 'also in register: event 3'];
  expect(reportOf(runs, { title: '', command: '' }).properties).toMatchObject([
    { id: 'ordered', reason: 'txn: event 7', counterexample: { lines } },
  ]);
});

it('a merged report keeps two findings if a check finds different defects in two runs', () => {
  const finding = (kind: string): ChaosResult => {
    const run = runOf(kind, 'fail', 1);
    const found = { kind, signature: kind, title: '', category: 'events', observed: '' } as const;
    return { ...run, properties: [{ ...run.properties[0]!, verdict: 'fail', finding: found }] };
  };
  const report = reportOf(['late', 'twice'].map(finding), { title: '', command: '' });
  expect(diagnose(report).map(({ witness }) => witness.id)).toEqual(['ordered', 'twice/ordered']);
});
