/** Compares the etcd on PATH with copies that a script has changed. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beyondSample } from '../../../properties/setup/sample';
import { buildOf } from '../../run/build';
import { fileGateSkipReason } from '../../cluster/targets/fileCalls/fileGate';
import { describeWithEtcd } from '../../testing';
import { thisMachine } from '../../time/machine';
import { compareRecords } from './compareRecords';
import { partsOf } from './parts';
import { Recorder } from './recorder';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-record-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));
const { signal } = new AbortController();

function etcdWith(flags: string, atStart = ':', atHelp = ':') {
  const directory = mkdtempSync(join(DIRECTORY, 'build-'));
  const choice = { kind: 'etcd', runtime: 'process', binary: join(directory, 'etcd') } as const;
  const script =
    `#!/bin/sh\n[ "$1" != --help ] || { ${atHelp}; }\n[ "$1" = --name ] || exec etcd "$@"\n` +
    `${atStart}\nexec etcd "$@" ${flags}\n`;
  writeFileSync(choice.binary, script, { mode: 0o755 });
  return {
    choice,
    recorder: new Recorder(buildOf(choice, signal), { profile: 'etcd', directory, signal }),
  };
}

describeWithEtcd('the record of etcd', () => {
  const baseline = etcdWith('');
  const parts = partsOf(baseline.choice, 'etcd', baseline.choice);
  const named = (name: string) => parts.find((part) => part.name === name)!;

  async function changesOf({ recorder: target }: typeof baseline, name: string) {
    const options = { machine: thisMachine(), onProgress: () => undefined };
    const { changes, doubt } = await compareRecords({
      ...options,
      parts: [named(name)],
      target,
      baseline: baseline.recorder,
    });
    expect(doubt).toBeUndefined();
    return changes
      .filter(({ trial }) => trial?.outcome !== 'both')
      .map(({ title, trial }) => `${trial?.outcome ?? 'changed'}: ${title}`);
  }

  it('has one line for a limit that rejects many requests, beside old crashes', async () => {
    expect(await changesOf(etcdWith('--max-txn-ops=1'), 'calls')).toEqual([
      expect.stringMatching(/^regression: Lock is now rejected$/),
    ]);
  }, 900_000);

  it('gives both builds the same flags, if the help of one omits some', async () => {
    const terse = etcdWith(
      '',
      ':',
      `etcd --help 2>&1 | grep -v -e '--log-level ' -e '--max-wals '; exit`,
    );
    expect(await changesOf(terse, 'flags')).toEqual([
      'changed: The help no longer lists --max-wals and --log-level, which the build still accepts',
    ]);
    const given = await Promise.all(
      [terse, baseline].map(
        async ({ recorder }) => (await recorder.first(named('calls with a stale token'))).flags,
      ),
    );
    expect(given[0]).toContain('--log-level=error');
    expect(given[0]).toEqual(given[1]);
  }, 900_000);

  it('has what a member keeps: its counters, and a stale token that it denies', async () => {
    const seenOf = async (part: string, key: string) =>
      (await baseline.recorder.first(named(part))).facts.get(key)!.seen;
    expect(await seenOf('counters', 'Put|')).toMatchObject({ etcd_mvcc_put_total: '1' });
    expect(await seenOf('calls with a stale token', 'Put||with a stale token')).toMatchObject({
      outcome: 'denied',
    });
  }, 900_000);

  it('reaches each way into a cluster, as each caller', async () => {
    const { facts, failure } = await baseline.recorder.first(
      named('calls after a restart, by caller'),
    );
    const puts = [...facts.values()].filter(({ subject }) => subject === 'Put');
    expect(failure).toBeUndefined();
    expect(
      puts.map(
        ({ conditions, seen }) => `${conditions!.slice(0, -1).join(' ')}: ${seen['outcome']}`,
      ),
    ).toEqual([
      'without a login at a learner: unsupported',
      'with a forged token through the JSON gateway: denied',
      'for a user without roles through the gRPC proxy: denied',
      'for a user who may only read: denied',
      'for a user who may only write at a follower: served',
      'for a user who may use all keys at a learner: unsupported',
      'for root through the JSON gateway: served',
    ]);
  }, 900_000);

  beyondSample(it)(
    'shows a listener that ignores its revocation list',
    async () => {
      expect(
        await changesOf(etcdWith('--peer-crl-file='), 'certificates with client authentication'),
      ).toEqual([
        expect.stringMatching(
          /^regression: .*a revoked certificate is now accepted by the peer listener with client/,
        ),
      ]);
    },
    900_000,
  );

  beyondSample(it)(
    'shows a build that cannot open the data of the baseline',
    async () => {
      const picky = etcdWith('', '[ ! -d "$4/member" ] || { echo unknown format; exit 1; }');
      expect(await changesOf(picky, 'upgrade')).toEqual([
        'regression: A rolling upgrade from the baseline fails: unknown format',
      ]);
      const { facts } = await baseline.recorder.first(named('upgrade'));
      expect([...facts.values()].map(({ seen }) => seen)).toEqual([
        { outcome: 'served' },
        { outcome: 'served' },
      ]);
    },
    900_000,
  );

  beyondSample(it.each(['calls after a restart', 'generated plan 1 ']))(
    'shows in the part %s a member that does not serve after its restart',
    async (start) => {
      const silent = etcdWith('', '[ ! -d "$4/member" ] || exec sleep 600');
      const { name } = parts.find((part) => part.name.startsWith(start))!;
      expect(await changesOf(silent, name)).toEqual([
        'regression: A member did not serve after its restart',
      ]);
    },
    900_000,
  );

  beyondSample(it)(
    'has the allocations of each round trip, and the leak that etcd has',
    async () => {
      const { facts, incidents } = await baseline.recorder.first(named('memory'));
      expect(Number(facts.get('Range|new key that is read')!.seen['objects'])).toBeGreaterThan(10);
      expect(incidents.map(({ finding }) => finding.signature)).toContain('leak:compacted-watch');
    },
    900_000,
  );

  if (!fileGateSkipReason())
    it('shows a file that a restart after a crash leaves behind', async () => {
      const untidy = etcdWith('', '[ ! -d "$4/member" ] || touch "$4/member/orphan"');
      expect(await changesOf(untidy, 'files after a crash: defragmentation')).toEqual([
        expect.stringMatching(
          /^changed: .* now keeps member.orphan after a kill before the rename/,
        ),
      ]);
    }, 900_000);

  if (fileGateSkipReason()) it.todo(`skipped: ${fileGateSkipReason()}`);
  else
    beyondSample(it)(
      'shows a sync that is gone',
      async () => {
        expect(await changesOf(etcdWith('--unsafe-no-fsync'), 'file calls: writes')).toContain(
          'regression: During writes, a member no longer syncs member/wal/N-N.wal',
        );
      },
      900_000,
    );
});
