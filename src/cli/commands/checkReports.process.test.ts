/** Tests reports of etcd's robustness suite: directories and archives, intact and corrupt. */

import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import {
  committed,
  compact,
  entry,
  message,
  put as loggedPut,
  segment,
} from '../../history/testing/etcdSegment';
import { runCheck } from './check';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-reports-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true }));

type Files = Readonly<Record<string, string | Uint8Array>>;

let reportCount = 0;
function reportOf(files: Files): string {
  const path = join(DIRECTORY, `${++reportCount}`);
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(path, name)), { recursive: true });
    writeFileSync(join(path, name), content);
  }
  return path;
}

async function check(path: string): Promise<string> {
  let out = '';
  const collect = (text: string): void => {
    out += text;
  };
  const code = await runCheck([path], {}, { out: collect, err: collect, now: () => 0 });
  return `${code}: ${out.replace(/^read as: .*\n/, '')}`;
}

const response = { Txn: { Results: [{}] }, Error: '' };
function putLine(key: string, value: string, revision: number, member = 1): string {
  const put = { Type: 'put-operation', Put: { Key: key, Value: { Value: value }, LeaseID: 0 } };
  return JSON.stringify({
    ClientId: revision,
    Call: revision * 10,
    Return: revision * 10 + 5,
    Input: { Type: 'txn', Txn: { OperationsOnSuccess: [put] } },
    Output: { ...response, Revision: revision, 'member-id': `${member}` },
  });
}
function readLine(key: string, value: string, revision: number, at: number): string {
  const kvs = [{ Key: key, Value: { Value: value }, ModRevision: revision }];
  return JSON.stringify({
    ClientId: 99,
    Call: at,
    Return: at + 1,
    Input: { Type: 'range', Range: { Start: key, End: '', Limit: 0 } },
    Output: { Range: { KVs: kvs, Count: 1 }, Revision: revision, Error: '' },
  });
}
function event(key: string, value: string, revision: number): object {
  const put = { Type: 'put-operation', Key: key, Value: { Value: value } };
  return { ...put, Revision: revision, IsCreate: true };
}
function watchOf(from: number, ...responses: readonly object[]): string {
  const request = { Key: '', Revision: from, WithPrefix: true };
  return JSON.stringify({ Request: request, Responses: responses });
}

const puts = [putLine('a', '1', 2), putLine('b', '2', 3)];
const files = { 'client-1/operations.json': puts.join('\n') };
const logOf = (...values: readonly string[]): Uint8Array =>
  segment(
    ...values.map((value, i) => entry(i + 1, 1, loggedPut('ab'[i]!, value))),
    committed(values.length),
  );
const log = (member: number): string => `server-test-${member}/member/wal/0-0.wal`;

describe("crucible check on a report of etcd's robustness suite", () => {
  it('checks the files of all clients as one run, including the watch guarantees', async () => {
    const events = [event('a', '1', 2), event('b', '2', 3)];
    const checkWatch = (...responses: readonly object[]): Promise<string> =>
      check(reportOf({ ...files, 'client-1/watch.json': watchOf(2, ...responses) }));
    expect(await checkWatch({ Events: events, Revision: 3, Time: 90 })).toMatch(/^0: ok/);
    const twice = await checkWatch({ Events: [events[0], events[0]], Revision: 2, Time: 90 });
    expect(twice).toContain('failed check watch-unique: watch client-1/1: the put of a at rev');
    const early = await checkWatch({ Events: events, Revision: 3, Time: 25 });
    expect(early).toContain('showed the put of b at revision 3 before the put of b');
    const over = await checkWatch({ Error: 'too slow' }, { Events: events, Revision: 3, Time: 90 });
    expect(over).toContain('failed check watch-ended');
  });

  it('does not fail when a file is truncated, and names that file', async () => {
    const reads = { 'client-2/operations.json': readLine('b', '2', 3, 60) };
    const torn = puts.join('\n').slice(0, -20);
    const tornOutput = await check(reportOf({ ...reads, 'client-1/operations.json': torn }));
    expect(tornOutput).toMatch(
      /^2: unknown .*\n +the last line of .*client-1.operations.json \(line 2\) is truncated/,
    );
    const empty = await check(reportOf({ ...reads, 'client-1/operations.json': '' }));
    expect(empty).toMatch(/^0: ok .*\n.*client-1.operations.json \(line 1\) is truncated/);
  });

  it("compares the members' WALs with each other and with what clients saw", async () => {
    const withLogs = (...logs: readonly Uint8Array[]): Promise<string> =>
      check(reportOf({ ...files, ...Object.fromEntries(logs.map((bytes, i) => [log(i), bytes])) }));
    const intact = logOf('1', '2');
    expect(await withLogs(intact, intact, logOf('1'))).toMatch(/^0: ok/);
    const divergedOutput = await withLogs(intact, logOf('1', '3'), intact);
    expect(divergedOutput).toContain(
      `members' logs differ: member 1 has b = "3" at revision 3, and member 0 b = "2" at rev`,
    );
    const shortOutput = await withLogs(logOf('1'), logOf('1'), logOf('1'));
    expect(shortOutput).toContain('end at revision 2, but clients saw revision 3');
    const unread = await withLogs(intact, intact, segment(entry(9, 1, message({ 1: 7 }))));
    expect(unread).toMatch(/^0: ok .*\n.*the log of member 2 could not be read/);
  });

  it('takes compactions from the WALs, even if no client recorded them', async () => {
    const rejection = 'etcdserver: mvcc: required revision has been compacted';
    const watch = { 'client-1/watch.json': watchOf(2, { Error: rejection, Time: 90 }) };
    const compacted = (revision: number): Promise<string> => {
      const requests = [loggedPut('a', '1'), loggedPut('b', '2'), compact(revision)];
      const records = requests.map((request, i) => entry(i + 1, 1, request));
      return check(reportOf({ ...files, ...watch, [log(0)]: segment(...records, committed(3)) }));
    };
    expect(await compacted(3)).toMatch(/^0: ok/);
    expect(await compacted(2)).toContain('no client asked to compact more than revision 2');
    expect(await check(reportOf({ ...files, ...watch }))).toMatch(/^0: ok/);
  });

  it('asks for a single report if a directory or archive has several', async () => {
    const path = reportOf({
      'first/client-1/operations.json': puts[0]!,
      'second/client-1/operations.json': puts[0]!,
    });
    expect(await check(path)).toMatch(/^64: .*there is one in .*first/s);
    const archive = `${path}.tar.gz`;
    execFileSync('tar', ['-czf', archive, '-C', path, 'first', 'second']);
    expect(await check(archive)).toMatch(
      /^64: .*contains several reports, including first and second/s,
    );
    execFileSync('tar', ['-czf', archive, '-C', path, 'first']);
    expect(await check(archive)).toMatch(/^0: ok/);
  });
});
