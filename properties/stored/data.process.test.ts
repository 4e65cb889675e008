/** Data directories, snapshots and runs stored by earlier versions open without loss. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { ServedMember } from '../../src/reference/server/testing/servedMember';
import { FROM_KEY, toBuffer, toText, type EtcdClient } from '../../src/etcd/client';
import { untilOk } from '../../src/reference/server/testing/memberCluster';
import { storedBy, versionsWith } from './testing/versions';

const CLI_SCRIPT = join(__dirname, '../../dist/src/cli/main.js');
const everything = { key: FROM_KEY, end: FROM_KEY };
/** The revision at which past.json was read, and the store's compact revision at that time. */
const PAST_REVISION = 60;
const COMPACT_REVISION = 40;

/** A range response as `etcdctl -w json` prints it. */
interface EtcdctlResponse {
  readonly header: { readonly revision: number };
  readonly kvs: readonly {
    readonly key: string;
    readonly value?: string;
    readonly create_revision: number;
    readonly mod_revision: number;
    readonly version: number;
    readonly lease?: number;
  }[];
}

function runCli(...args: readonly string[]): string {
  return execFileSync(process.execPath, [CLI_SCRIPT, ...args], { encoding: 'utf8' });
}

function unpack(version: string, file: string, directory: string): void {
  execFileSync('tar', ['-xzf', storedBy(version, file), '-C', directory]);
}

function readResponse(version: string, file: string): EtcdctlResponse {
  const bytes = readFileSync(storedBy(version, file));
  return JSON.parse(
    (file.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString(),
  ) as EtcdctlResponse;
}

/** Converts etcdctl's keys for comparison, filling in omitted fields and the given lease id. */
function keysOf({ kvs }: EtcdctlResponse, lease = '0') {
  return kvs.map((kv) => ({
    key: kv.key,
    value: kv.value ?? '',
    createRevision: kv.create_revision,
    modRevision: kv.mod_revision,
    version: kv.version,
    // Ignore the parsed lease id, because JSON.parse rounds 64-bit numbers.
    lease: kv.lease === undefined ? '0' : lease,
  }));
}

async function read(client: EtcdClient, request: Parameters<EtcdClient['range']>[0]) {
  const { value, revision } = await untilOk(() => client.range(request));
  const keys = value.kvs.map((kv) => ({
    key: toBuffer(kv.key).toString('base64'),
    value: toBuffer(kv.value).toString('base64'),
    createRevision: kv.create,
    modRevision: kv.mod,
    version: kv.version,
    lease: BigInt(kv.lease ?? 0).toString(16),
  }));
  return { keys, revision };
}

/** Starts a member on the data directory, and stops it when `use` has finished. */
async function withMember(directory: string, use: (client: EtcdClient) => Promise<void>) {
  const member = await ServedMember.make('--data-dir', directory);
  try {
    member.start();
    await use(member.client);
  } catch (error) {
    // A client only sees that nobody listens. The member's log says why.
    throw new Error(`the test failed, and the member logged:\n${member.output}`, { cause: error });
  } finally {
    await member.close();
  }
}

let scratch: string;
beforeEach(() => (scratch = mkdtempSync(join(tmpdir(), 'crucible-stored-'))));
afterEach(() => rmSync(scratch, { recursive: true }));

describe.each(versionsWith('unclean.tgz'))('data stored by an earlier version: %s', (version) => {
  const expected = readResponse(version, 'expected.json.gz');
  const lease = readFileSync(storedBy(version, 'leases.txt'), 'utf8').trim().split('\n')[1]!;

  it('can be opened after a kill, with its old revisions and a lease', async () => {
    unpack(version, 'unclean.tgz', scratch);
    await withMember(join(scratch, 'd'), async (client) => {
      const now = await read(client, everything);
      expect(now).toEqual({ keys: keysOf(expected, lease), revision: expected.header.revision });

      const past = readResponse(version, 'past.json');
      const [{ key }] = past.kvs as [EtcdctlResponse['kvs'][0]];
      const pastRequest = { key: toText(Buffer.from(key, 'base64')), revision: PAST_REVISION };
      expect((await read(client, pastRequest)).keys).toEqual(keysOf(past));
      expect(await client.range({ ...everything, revision: COMPACT_REVISION - 1 })).toMatchObject({
        error: 'etcdserver: mvcc: required revision has been compacted',
      });

      const leased = await untilOk(() =>
        client.leaseTimeToLive({ lease: String(BigInt(`0x${lease}`)), keys: true }),
      );
      expect(leased.value.ttlSeconds).toBeGreaterThan(0);
      expect(leased.value.keys?.toSorted()).toEqual(['leased/a', 'leased/b']);
    });
  });

  it('can be restored from a saved snapshot, with all its keys', async () => {
    const snapshot = join(scratch, 'saved.snap');
    writeFileSync(snapshot, gunzipSync(readFileSync(storedBy(version, 'saved.snap.gz'))));
    const directory = join(scratch, 'restored');
    runCli('restore', snapshot, '--name', 'n1', '--data-dir', directory);
    await withMember(directory, async (client) => {
      expect((await read(client, everything)).keys).toEqual(keysOf(expected, lease));
    });
  });
});

describe('test runs stored by earlier versions', () => {
  const versions = versionsWith('run.tgz');

  it.each(versions)('keep their verdicts, and their reports can be regenerated: %s', (version) => {
    unpack(version, 'run.tgz', scratch);
    const [name] = readdirSync(scratch) as [string];
    const directory = join(scratch, name);
    const checked = JSON.parse(runCli('check', '--json', directory)) as {
      readonly verdict: string;
      readonly histories?: readonly { readonly name: string; readonly verdict: string }[];
    };
    expect(checked.verdict).toBe('ok');
    // This version's run has one workload, which is reported without a list of histories.
    if (version === 'f76bb513') expect(checked).toMatchObject({ operations: 1170 });
    else if (['c5da816a', '7bf058ca', '704baa3e', '906cbd41', '026c7f35'].includes(version))
      expect(checked.histories).toHaveLength(3);
    else {
      const workloads = ['register', 'kv', 'txn', 'compaction', 'coordination'];
      expect(checked.histories?.map((history) => `${history.name} ${history.verdict}`)).toEqual(
        workloads.map((workload) => `${workload} ok`),
      );
    }

    const documents = ['result.json', 'junit.xml', 'summary.md', 'index.html'];
    const stored = JSON.parse(readFileSync(join(directory, 'result.json'), 'utf8')) as object;
    for (const document of documents.slice(1)) rmSync(join(directory, document));
    runCli('report', directory);
    expect(readdirSync(directory)).toEqual(expect.arrayContaining(documents));
    const regenerated = JSON.parse(readFileSync(join(directory, 'result.json'), 'utf8')) as object;
    expect(regenerated).toMatchObject({
      verdict: (stored as { readonly verdict: string }).verdict,
    });
  });

  it('include a recovery drill, whose documents can be regenerated', () => {
    unpack('906cbd41', 'drill.tgz', scratch);
    const directory = join(scratch, readdirSync(scratch)[0]!);
    expect(runCli('check', directory)).toMatch(/^ok/);
    for (const name of ['summary.md', 'index.html']) rmSync(join(directory, name));
    runCli('report', '--exit-code', directory);
    expect(readFileSync(join(directory, 'summary.md'), 'utf8')).toMatch(/\b25 (?:checks )?passed/);
    expect(readFileSync(join(directory, 'index.html'), 'utf8')).toContain('20 keys at revision 21');
  });

  it('include the folder of a nightly job, whose report is still green', () => {
    unpack('026c7f35', 'nights.tgz', scratch);
    const nights = join(scratch, 'nights');
    rmSync(join(nights, 'index.html'));
    runCli('report', '--exit-code', nights);
    expect(readFileSync(join(nights, 'index.html'), 'utf8')).toContain('2027-01-04');
  });

  it('appear together in one nightly report', () => {
    const nights = join(scratch, 'nights');
    mkdirSync(nights);
    for (const version of versions) unpack(version, 'run.tgz', nights);
    const names = readdirSync(nights);
    runCli('report', '--exit-code', nights);
    const page = readFileSync(join(nights, 'index.html'), 'utf8');
    expect(names.filter((name) => !page.includes(name))).toEqual([]);
  });
});
