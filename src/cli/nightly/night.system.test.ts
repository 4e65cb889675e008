/** Runs a night on the backup of a real etcd, whose application slowly rewrites a large key. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { clientOf } from '../../../chaos';
import { etcdProcess } from '../../../chaos/cluster/targets/processes/etcdProcess';
import { saveSnapshot } from '../../../chaos/operate/rehearsal/rehearse';
import { describeWithEtcd, quickTimings } from '../../../chaos/testing';

const PROGRAM = join(__dirname, '../../../dist/src/cli/main.js');
const ROOT = mkdtempSync(join(tmpdir(), 'crucible-night-'));
const HOOK = 'Zq7Wv3-Xk9Jm5';
afterAll(() => rmSync(ROOT, { recursive: true }));

describeWithEtcd('a night', () => {
  it('begins with the backup, and fails for the key that will fill the Raft log', async () => {
    await using cluster = await etcdProcess({ ...quickTimings, memberCount: 1 }).start();
    using client = clientOf(cluster, { timeoutMs: 60_000 });
    const rewrite = () => client.put({ key: 'status', value: 'x'.repeat(500_000) });
    for (let i = 0; i < 25; i++) await rewrite();
    mkdirSync(join(ROOT, 'backups/1'), { recursive: true });
    await saveSnapshot(cluster, join(ROOT, 'backups/1/snapshot'));
    writeFileSync(join(ROOT, 'backups/job.log'), 'done');
    const messages: string[] = [];
    const chat = createServer((request, response) => {
      void text(request).then((body) => response.end(String(messages.push(body))));
    });
    await once(chat.listen(0, '127.0.0.1').unref(), 'listening');
    const WEBHOOK = `http://127.0.0.1:${(chat.address() as AddressInfo).port}/${HOOK}`;
    const line =
      'nightly --name=prod --backup=backups --only=advise,drill --memory-limit=1GiB ' +
      `--observe=${cluster.members()[0]!.clientUrl}`;
    const env = { ...process.env, WEBHOOK };
    const child = execFile(process.execPath, [PROGRAM, ...line.split(' ')], { cwd: ROOT, env });
    const output = Promise.all([text(child.stdout!), text(child.stderr!)]);
    const [code] = (await once(child, 'close')) as [number];
    chat.close();
    expect([code, messages.length]).toEqual([1, 1]);
    const message = (JSON.parse(messages[0]!) as { text: string }).text;
    expect(message).toMatch(
      /^The backup of prod from \d\d:\d\d UTC restores in [\d.]+ s, but fails /,
    );
    expect(message).toMatch(/^• .*log-size.*"status".*Remedy: .*split "status"/m);
    expect(message).toMatch(/^• The Raft log .* of 488 KiB was written 25 times/m);
    expect(message).toContain('backups/1/snapshot');
    const page = readFileSync(join(ROOT, 'public/index.html'), 'utf8');
    expect(page).not.toMatch(/href="(?!https:|data:)/);
    expect([page, ...(await output)].join()).not.toContain(HOOK);
    expect(await client.range({ key: 'status', keysOnly: true })).toMatchObject({ revision: 26 });
  }, 600_000);
});
