/**
 * Users, roles and passwords stored by earlier versions still work after an upgrade, both in the
 * data directory of a killed member and in a saved snapshot.
 *
 * In the fixtures, root has the password `secret`. User `u` has the password `word`, and may write
 * from "a" to "b" and read the prefix "c". `u` put "a1", and "a2" after the snapshot; root put
 * "c1".
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { FROM_KEY } from '../../src/etcd/client';
import { untilOk } from '../../src/reference/server/testing/memberCluster';
import { ServedMember } from '../../src/reference/server/testing/servedMember';
import { storedBy, versionsWith } from './testing/versions';

const CLI_SCRIPT = join(__dirname, '../../dist/src/cli/main.js');

/** Starts a member on the directory, and returns what its users can read and are denied. */
async function accessIn(directory: string): Promise<object> {
  const member = await ServedMember.make('--data-dir', directory);
  try {
    member.start();
    const { client } = member;
    const login = (name: string, password: string) =>
      untilOk(() => client.authenticate({ name, password }));
    const [u, root] = [await login('u', 'word'), await login('root', 'secret')];
    const requests = {
      ofU: client.range({ key: 'a', end: 'b' }, { token: u.value }),
      ofAll: client.range({ key: FROM_KEY, end: FROM_KEY }, { token: root.value }),
    };
    const keys = async (response: typeof requests.ofU): Promise<string> => {
      const { value } = await untilOk(() => response);
      return value.kvs.map(({ key }) => key).join(' ');
    };
    const rejections = [
      await client.put({ key: 'c1', value: 'of u' }, { token: u.value }),
      await client.range({ key: 'a1' }),
      await client.authenticate({ name: 'v', password: '' }),
    ];
    return {
      ofU: await keys(requests.ofU),
      ofAll: await keys(requests.ofAll),
      refusals: rejections.map((outcome) => (outcome.type === 'ok' ? 'ok' : outcome.error)),
    };
  } finally {
    await member.close();
  }
}

const rejections = [
  'etcdserver: permission denied',
  'etcdserver: user name is empty',
  'etcdserver: authentication failed, invalid user ID or password',
];

describe.each(versionsWith('users.tgz'))('users stored by an earlier version: %s', (version) => {
  let scratch: string;

  beforeAll(() => (scratch = mkdtempSync(join(tmpdir(), 'crucible-stored-'))));
  afterAll(() => rmSync(scratch, { recursive: true }));

  it('keep their passwords and permissions when the data directory is opened', async () => {
    execFileSync('tar', ['-xzf', storedBy(version, 'users.tgz'), '-C', scratch]);
    const actual = await accessIn(join(scratch, 'd'));
    expect(actual).toEqual({ ofU: 'a1 a2', ofAll: 'a1 a2 c1', refusals: rejections });
  });

  it('keep their passwords and permissions when a snapshot is restored', async () => {
    const snapshot = join(scratch, 'saved.snap');
    writeFileSync(snapshot, gunzipSync(readFileSync(storedBy(version, 'users.snap.gz'))));
    const directory = join(scratch, 'restored');
    const flags = ['restore', snapshot, '--name', 'n1', '--data-dir', directory];
    execFileSync(process.execPath, [CLI_SCRIPT, ...flags]);
    expect(await accessIn(directory)).toEqual({ ofU: 'a1', ofAll: 'a1 c1', refusals: rejections });
  });
});
