import { readFileSync } from 'node:fs';

import type { PropertyResult } from '../../reports';
import {
  etcdSightings,
  formatRecord,
  kineSightings,
  readRecord,
  RECORD_FILE,
  withMeasured,
} from './record';

function failedCheck(name: string): PropertyResult {
  const [id, evidence] = [`situations/${name}`, { seconds: 2.5 }];
  return { id, title: `Check ${name}`, verdict: 'fail', reason: 'wrong', evidence };
}

it('an etcd release records the issue of each defect, and whether a default run found it', () => {
  const [known, other] = [failedCheck('watch-from-compaction'), failedCheck('stored-leases')];
  expect(etcdSightings('3.4.23', [known], [known, other])).toEqual([
    { check: 'stored-leases', seconds: 3 },
    { check: 'watch-from-compaction', issue: 'etcd-io/etcd#18089', seconds: 3, inDefaultRun: true },
  ]);
  expect(etcdSightings('3.7.5', [], [])).toEqual([]);
});

it('a kine release records the databases on which each defect was found', () => {
  const [both, one] = [failedCheck('stored-alarms'), failedCheck('stored-leases')];
  expect(kineSightings('0.17.8', [both], [both, one])).toEqual([
    { check: 'stored-alarms', databases: ['SQLite', 'PostgreSQL'] },
    { check: 'stored-leases', databases: ['PostgreSQL'] },
  ]);
});

it("measuring one store replaces its releases and keeps the other store's", () => {
  const release = (store: 'etcd' | 'kine', version: string) => {
    return { store, version, minutes: 1, machine: '2 cores', sightings: [] };
  };
  const [kine, older, newer] = [
    release('kine', '0.17.8'),
    release('etcd', '3.5.9'),
    release('etcd', '3.5.16'),
  ];
  const record = withMeasured([release('etcd', '3.4.23'), kine], [newer, older]);
  expect(record).toEqual([older, newer, kine]);
});

it('measured.json is in the format that the bench writes', () => {
  expect(readFileSync(RECORD_FILE, 'utf8')).toBe(formatRecord(readRecord()));
});
