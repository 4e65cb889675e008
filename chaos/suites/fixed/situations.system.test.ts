/** The targeted tests pass on real members of the reference store, and find known etcd defects. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { findOnPath } from '../../cluster/targets/processes/etcdProcess';
import { makeTarget, type TargetChoice } from '../../cluster/targets/makeTarget';
import { describeWithEtcd } from '../../testing';
import { situations } from '.';
import { versionOf } from '../../cluster/targets/processes/binaryVersions';
import { runSituations } from '../../run/testing/parts';

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-situations-'));
});

afterEach(() => rmSync(directory, { recursive: true, force: true }));

async function verdicts(
  choice: TargetChoice,
  names: readonly string[],
): Promise<Readonly<Record<string, string>>> {
  const results = await runSituations({
    // One failure is enough here, so no second run reproduces it.
    situations: situations
      .filter(({ name }) => names.includes(name))
      .map((situation) => ({ ...situation, replaysFailures: true })),
    seed: 'test',
    directory,
    makeCluster: (dir, options) => makeTarget(choice, dir, options),
    signal: new AbortController().signal,
  });
  const summarize = ({ verdict, reason }: (typeof results)[number]): string =>
    verdict === 'ok' || verdict === 'fail' ? verdict : `${verdict}: ${reason}`;
  return Object.fromEntries(results.map((result) => [result.id.split('/')[1]!, summarize(result)]));
}

describe('the reference store', () => {
  it('passes the targeted tests that released versions of etcd fail', async () => {
    const names = [
      'watch-from-minus-one',
      'progress-before-the-start',
      'progress-while-behind',
      'watch-from-compaction',
      'watches-after-errors',
      'leases-after-errors',
      'pages-while-one-key-changes',
      'watch-resumed-after-many-changes',
      'nested-writes-without-space',
      'learner-after-an-update',
      'stored-peer-urls',
      'permissions-that-change',
    ];
    const actual = await verdicts({ kind: 'reference', runtime: 'process' }, names);
    expect(actual).toEqual(Object.fromEntries(names.map((name) => [name, 'ok'])));
  });
});

// Matches the etcd versions up to 3.5.21, which have all the defects tested here.
const DEFECTIVE_VERSIONS = /^3\.(?:4\.|5\.(?:\d|1\d|2[01])\b)/;

describeWithEtcd('an etcd with known defects', () => {
  const version = versionOf(findOnPath('etcd')!);
  if (!DEFECTIVE_VERSIONS.test(version)) {
    it.todo('skipped: the etcd on PATH is newer than 3.5.21');
    return;
  }

  it('fails the targeted tests for the known defects of etcd up to 3.5.21', async () => {
    const names = [
      'progress-before-the-start',
      'proxy-watches-after-errors',
      'forced-cluster-from-the-snapshot',
      'nested-writes-without-space',
      'stored-peer-urls',
      'permissions-that-change',
    ];
    const actual = await verdicts({ kind: 'etcd', runtime: 'process' }, names);
    expect(actual).toEqual(Object.fromEntries(names.map((name) => [name, 'fail'])));
  });
});
