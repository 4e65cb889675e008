/** Runs etcdctl against the reference store, and compares its output with that for a real etcd. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Etcdctl } from '../../../../src/etcd/client/testing/etcdctl';
import { withProgram } from '../../../../src/etcd/client/testing/withProgram';
import type { RunningCluster } from '../../../cluster/targets/target';
import { etcdProcess, findOnPath } from '../../../cluster/targets/processes/etcdProcess';
import { referenceProcess } from '../../../cluster/targets/processes/referenceProcess';
import { quickTimings } from '../../../testing';
import { waitFor } from '../../../time/wait';
import { etcdctlScripts } from './testing/etcdctlScripts';
import { EtcdctlSession } from './testing/etcdctlSession';

const urlsOf = (cluster: RunningCluster): string[] =>
  cluster.members().map(({ clientUrl }) => clientUrl);

withProgram(describe, 'etcdctl', ['version'])('etcdctl', () => {
  let cluster: RunningCluster;
  let etcdctl: Etcdctl;

  beforeAll(async () => {
    cluster = await referenceProcess(quickTimings).start();
    etcdctl = new Etcdctl(urlsOf(cluster));
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  it('etcdctl shows the status, health and hash of every member', async () => {
    const endpoint = String.raw`(http://)?127\.0\.0\.1:\d+`;
    const status = await etcdctl.stdoutOf(['endpoint', 'status']);
    expect(status.trim().split('\n')).toHaveLength(3);
    expect(status.match(/, true, false, /g)).toHaveLength(1);
    expect(status).toMatch(
      new RegExp(`^${endpoint}, [0-9a-f]+, 3\\.4\\.\\d+, [\\d.]+ [kM]?B, `, 'm'),
    );
    const health = await etcdctl.run(['endpoint', 'health']);
    expect(`${health.stdout}${health.stderr}`.match(/ is healthy: /g)).toHaveLength(3);
    const members = await etcdctl.stdoutOf(['member', 'list']);
    expect(members.match(/, started, m[123], http:/g)).toHaveLength(3);
    await etcdctl.stdoutOf(['put', 'hashed', 'x']);
    // A linearizable read makes each member catch up with the put.
    for (const url of urlsOf(cluster)) await new Etcdctl([url]).stdoutOf(['get', 'hashed']);
    const hashes = await etcdctl.stdoutOf(['endpoint', 'hashkv']);
    const hashValues = [...hashes.matchAll(/, (\d+)$/gm)].map(([, hash]) => hash);
    expect(hashValues).toHaveLength(3);
    expect(new Set(hashValues).size).toBe(1);
  });

  it('etcdctl keeps a lease alive through any member, and a watch sees it expire', async () => {
    const [, id] = /lease ([0-9a-f]{16}) granted/.exec(
      await etcdctl.stdoutOf(['lease', 'grant', '2']),
    )!;
    await etcdctl.stdoutOf(['put', 'leased', 'x', '--lease', id!]);
    for (const url of urlsOf(cluster)) {
      const running = new Etcdctl([url]).start(['lease', 'keep-alive', id!]);
      await running.until(/(lease \w+ keepalived with TTL\(2\)\n){2}/);
      await running.stop();
    }
    const watch = etcdctl.start(['watch', 'leased']);
    await watch.until(/DELETE\nleased\n/);
    await watch.stop();
    const lateRenewal = await etcdctl.run(['lease', 'keep-alive', '--once', id!]);
    expect(lateRenewal.stdout + lateRenewal.stderr).toContain('requested lease not found');
  });

  it('etcdctl changes members, moves the leader, defragments and saves a snapshot', async () => {
    const list = async () => (await etcdctl.stdoutOf(['member', 'list'])).trim().split('\n');
    const [id] = (await list())[0]!.split(', ');
    const peerUrl = /http:\S+?(?=,)/.exec((await list())[0]!)![0];
    const updated = await etcdctl.stdoutOf(['member', 'update', id!, '--peer-urls', peerUrl]);
    // etcdctl pads ids to 16 digits.
    expect(updated).toMatch(new RegExp(`^Member +${id} updated in cluster `));
    const add = ['member', 'add', 'm4', '--learner', '--peer-urls=http://127.0.0.1:1'];
    // Like etcd, the cluster accepts a new member only after all have been connected a while.
    const added = await waitFor(() => etcdctl.stdoutOf(add), {
      what: 'a cluster healthy enough to add a member',
      limitMs: 30_000,
    });
    expect(added).toContain('ETCD_INITIAL_CLUSTER_STATE="existing"');
    const learner = (await list()).find((line) => line.endsWith(', true'));
    expect(learner).toMatch(/, unstarted, , http:\/\/127\.0\.0\.1:1, , true$/);
    const [learnerId] = learner!.split(', ');
    const earlyPromotion = await etcdctl.run(['member', 'promote', learnerId!]);
    expect(earlyPromotion.stderr).toContain(
      'can only promote a learner member which is in sync with leader',
    );
    expect(await etcdctl.stdoutOf(['member', 'remove', learnerId!])).toContain(
      'removed from cluster',
    );
    expect(await list()).toHaveLength(3);

    const leader = (await cluster.leader())!;
    const next = (await list()).find((line) => !line.includes(`, ${leader}, `))!.split(', ')[0]!;
    expect(await etcdctl.stdoutOf(['move-leader', next])).toMatch(
      new RegExp(`^Leadership transferred from +[0-9a-f]+ to +${next}\n`),
    );
    const defragmented = await etcdctl.stdoutOf(['defrag']);
    expect(defragmented.match(/^Finished defragmenting etcd member/gm)).toHaveLength(3);
    expect(await etcdctl.stdoutOf(['alarm', 'list'])).toBe('');
    expect(await etcdctl.stdoutOf(['alarm', 'disarm'])).toBe('');
    const directory = mkdtempSync(join(tmpdir(), 'crucible-etcdctl-'));
    const file = join(directory, 'saved');
    const oneEndpoint = new Etcdctl(urlsOf(cluster).slice(0, 1));
    expect(await oneEndpoint.stdoutOf(['snapshot', 'save', file])).toContain(
      `Snapshot saved at ${file}`,
    );
    rmSync(directory, { recursive: true });
  });

  // Run the same commands on both stores; the output must be identical.
  const hasEtcd = findOnPath('etcd') !== undefined;
  if (!hasEtcd) {
    it.todo('skipped: no etcd on PATH');
    return;
  }

  describe('etcdctl on the reference store and on etcd', () => {
    let etcd: RunningCluster;
    let reference: RunningCluster;

    beforeAll(async () => {
      etcd = await etcdProcess({ ...quickTimings, memberCount: 1 }).start();
      reference = await referenceProcess({ ...quickTimings, memberCount: 1 }).start();
    });
    afterAll(async () => {
      await etcd[Symbol.asyncDispose]();
      await reference[Symbol.asyncDispose]();
    });

    it.each(etcdctlScripts)('prints the same output for: %s', async (_, script) => {
      const sessions = [etcd, reference].map(
        (target) => new EtcdctlSession(new Etcdctl(urlsOf(target))),
      );
      await Promise.all(sessions.map((session) => script(session)));
      const [etcdLines, referenceLines] = sessions.map(({ lines }) => lines);
      expect(etcdLines!.length).toBeGreaterThan(5);
      expect(referenceLines).toEqual(etcdLines);
    });

    it('copies keys in both directions with make-mirror', async () => {
      const source = new Etcdctl(urlsOf(reference));
      const target = new Etcdctl(urlsOf(etcd));
      for (const [from, to, prefix] of [
        [source, target, 'there'],
        [target, source, 'back'],
      ] as const) {
        await from.stdoutOf(['put', `${prefix}/old`, '1']);
        const [destination] = to.endpoints;
        const mirror = from.start(['make-mirror', '--prefix', `${prefix}/`, destination!]);
        const untilMirrored = (text: string) =>
          waitFor(
            async () => {
              const output = await to.stdoutOf(['get', '--prefix', `${prefix}/`]);
              return output.includes(text) ? true : undefined;
            },
            { what: `a mirrored ${text}`, limitMs: 20_000 },
          );
        await untilMirrored('old\n1\n');
        await from.stdoutOf(['put', `${prefix}/new`, '2']);
        await untilMirrored('new\n2\n');
        await mirror.stop();
      }
    });
  });
});
