import {
  appendFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageDirectory } from '../../../base/runtime/packageDirectory';
import type { JobRecord } from '../record';
import { ResultsFolder } from './resultsFolder';
import { WorkerDirectory } from './workplace';

let directory: string;
beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'crucible-results-'))));
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const record: JobRecord = {
  job: 'b/seeds/1',
  build: 'b',
  kind: 'seeds',
  target: 'simulator',
  verdict: 'passed',
  worker: 'w-1',
  host: 'w',
  at: '2030-01-01T00:00:00.000Z',
  seconds: 1,
  seeds: 5,
};

it('the results folder skips a half-written record and reads the records after it', () => {
  const reader = new ResultsFolder(directory);
  new ResultsFolder(directory).append(record);
  const file = join(directory, 'records', readdirSync(join(directory, 'records'))[0]!);
  expect(reader.allRecords()).toEqual([record]);
  appendFileSync(file, '{"job":"b/seeds/2","ver');
  expect(reader.allRecords()).toEqual([record]);
  // The same worker name again, as in a restarted container.
  const nextRecord = { ...record, job: 'b/seeds/3', at: '2030-01-01T00:01:00.000Z' };
  new ResultsFolder(directory).append(nextRecord);
  expect(reader.allRecords()).toEqual([record, nextRecord]);
  expect(new ResultsFolder(directory).allRecords()).toEqual([record, nextRecord]);
});

it('an invalid known.yaml is reported on the status page instead of stopping the fleet', () => {
  const results = new ResultsFolder(directory);
  writeFileSync(join(directory, 'known.yaml'), 'no list');
  results.publish(true);
  expect(readFileSync(join(directory, 'index.html'), 'utf8')).toContain(
    'line 1: the file must be a list',
  );
});

it('workers may share a machine unless one of them runs chaos tests', () => {
  const otherDir = join(directory, String(process.ppid));
  const take = (isAlone: boolean): void =>
    WorkerDirectory.take(isAlone, directory)[Symbol.dispose]();
  take(true);
  WorkerDirectory.take(false, directory);
  // Simulate another live worker: replace this process's directory with one for the parent pid.
  rmSync(join(directory, String(process.pid)), { recursive: true });
  expect(readdirSync(directory)).toEqual([]);
  new ResultsFolder(otherDir);
  writeFileSync(join(otherDir, 'mode'), 'shares');
  take(false);
  expect(() => take(true)).toThrow(`worker ${process.ppid} is running`);
  writeFileSync(join(otherDir, 'mode'), 'alone');
  expect(() => take(false)).toThrow('needs the machine to itself');
  expect(readdirSync(directory)).toEqual([String(process.ppid)]);
});

it('the patch that plants the self-test bug matches the current build exactly once', () => {
  const builtSource = readFileSync(
    join(packageDirectory(), 'dist', 'src', 'reference', 'raft', 'node.js'),
    'utf8',
  );
  const patchSource = readFileSync(join(__dirname, 'plantBug.ts'), 'utf8');
  const [, original] = /ORIGINAL_CODE = '([^']+)'/.exec(patchSource)!;
  expect(builtSource.split(original!)).toHaveLength(2);
});
