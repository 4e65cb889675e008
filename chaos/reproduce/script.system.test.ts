/** A script exits with 1 where the recorded responses recur, and with 0 where they do not. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { AuthService } from '../../src/api';
import { op } from '../../src/history';
import { Stage } from '../stage';
import { Listener } from '../suite/watches/listener';
import { makeTarget } from '../targets/makeTarget';
import { withNamedVariables } from '../targets/programEnvironment';
import { etcdctlWords, NotExpressible } from './etcdctl';
import { runScript } from './runScripts';
import { scriptOf } from './script';

const directory = mkdtempSync(join(tmpdir(), 'crucible-scripts-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const CANARY = join(directory, 'canary');
const HOSTILE = `'"$(touch ${CANARY})\`touch ${CANARY}\`; \\`;

async function open(kind: 'etcd' | 'reference') {
  const options = { memberCount: 1, cheapHashes: true };
  const target = await makeTarget({ kind, runtime: 'process' }, directory, options);
  return Stage.open(target, { name: 'script', seed: '' });
}

const hasTools = ['etcd', 'etcdctl', 'curl'].every((name) => !spawnSync(name, ['--help']).error);
if (!hasTools) it.todo('skipped: needs etcd, etcdctl and curl');

for (const kind of hasTools ? (['etcd', 'reference'] as const) : []) {
  it(`repeats requests, a restart and a watch on ${kind}, and keeps text as text`, async () => {
    await using stage = await open(kind);
    const { client, cluster } = stage;
    const name = `${HOSTILE}\ntouch ${CANARY}`;
    if (kind === 'etcd') await stage.done(client.call(AuthService.roleAdd, { name }));
    await stage.done(client.put({ key: HOSTILE, value: 'x'.repeat(5_000) }));
    const compare = [{ key: 'b', target: 'mod', result: 'equal', value: 0 } as const];
    await stage.done(client.txn({ compare, success: [op.put('b', 'two words')] }));
    await stage.done(client.deleteRange({ key: 'b' }));
    await stage.restart(stage.names);
    await stage.until('a read', () => client.healthy());
    const sinceMs = performance.now();
    {
      using listener = new Listener(stage);
      listener.stream.create({ key: '\0', end: '\0', revision: 2 });
      await stage.done(client.put({ key: 'barrier', value: '' }));
      await listener.untilOrIdle(() => listener.messages.some(({ key }) => key === 'barrier'));
    }
    await stage.done(client.range({ key: HOSTILE }));
    const script = scriptOf(cluster.transcript, { sinceMs });
    expect(await runScript(script)).toEqual({
      outcome: 'reproduced',
      output: expect.any(String) as string,
    });
    const text = script.text!.replace(/^ *must m1 (?:del|kv\/deleterange) .*$/m, '');
    expect((await runScript({ ...script, text }))?.outcome).toBe('not reproduced');
    expect(existsSync(CANARY)).toBe(false);
  });

  it(`reports no crash of a healthy ${kind}, and stays away from a port in use`, async () => {
    await using stage = await open(kind);
    await stage.done(stage.client.put({ key: 'a', value: '1' }));
    const script = scriptOf(stage.cluster.transcript, { logText: '' });
    expect((await runScript(script))?.outcome).toBe('not reproduced');
    const text = script.text!.replace(/^}$/m, 'kill -9 "$(<"$DIR/m1.member")"\n}');
    expect((await runScript({ ...script, text }))?.outcome).toBe('reproduced');
    const env = { ...process.env, PORTS: new URL(stage.cluster.members()[0]!.clientUrl).port };
    expect(spawnSync('bash', ['-c', script.text!], { env }).status).toBe(2);
    expect((await stage.done(stage.client.range({ key: 'a' }))).revision).toBe(2);
  });
}

it('writes no script without evidence, or after a fault that a script cannot inject', async () => {
  await using stage = await open('reference');
  const { transcript } = stage.cluster;
  await stage.done(stage.client.put({ key: 'a', value: '1' }));
  expect(scriptOf(transcript, {}).whyNone).toContain('no single response');
  stage.cluster.dataDirectory!('m1');
  const { setup, whyNone } = scriptOf(transcript, { sinceMs: 0 });
  expect(whyNone).toContain('files');
  expect(setup?.commandLine).toContain('--data-dir DIR');
});

describe('a script with other steps', () => {
  let text = '';
  beforeAll(async () => {
    await using stage = await open('reference');
    text = scriptOf(stage.cluster.transcript, { logText: '' }).text!;
  });

  function run(steps: string, variables = {}) {
    const script = text.replace(/^}$/m, () => `}\nCLIENT=false PORTS=\nsteps() {\n${steps}\n}`);
    const env = { ...process.env, ...variables };
    return spawnSync('bash', ['-c', script], { env, encoding: 'utf8' });
  }

  it('does not take a member that never served for the crash', () => {
    const steps = `request() { echo 'no response'; }; start m1 . echo unknown flag; ready m1`;
    expect(run(steps).stdout).toContain('INCONCLUSIVE: a member exited');
  });

  it('tells one cancellation from two', () => {
    const once = '{"canceled":true}';
    const statuses = [once, `${once}\n${once}`].map(
      (response) =>
        run(`unset CRASH; response='${response}'; defect_if '${once}' '${once}'`).status,
    );
    expect(statuses).toEqual([0, 1]);
  });

  it('passes on no variable that names a real store', () => {
    const names = ['ETCD_DATA_DIR', 'PGHOST', 'NATS_URL', 'KUBECONFIG', 'ETCD_UNSUPPORTED_ARCH'];
    const variables = Object.fromEntries(names.map((name) => [name, 'inherited']));
    expect(run('env | grep =inherited$; exit', variables).stdout).toBe(
      'ETCD_UNSUPPORTED_ARCH=inherited\n',
    );
  });
});

it('does not send a watch from a key to the end as a watch of a prefix', () => {
  const wordsFrom = (key: string) => {
    const value = { key: Buffer.from(key), rangeEnd: Buffer.from('\0') };
    return etcdctlWords('Watch', [{ requestUnion: { $case: 'createRequest', value } }]);
  };
  expect(wordsFrom('\0')).toEqual(['watch', '', '--prefix']);
  expect(() => wordsFrom('a')).toThrow(NotExpressible);
});

it('keeps the value of an inherited variable out of the report', async () => {
  await using stage = await open('reference');
  const { transcript } = stage.cluster;
  const environment = jest.replaceProperty(process, 'env', { KINE_PASSWORD: "it's hidden" });
  const { program } = transcript!.actions.find((action) => action.type === 'start')!;
  Object.assign(program, { command: 'sh', argv: [withNamedVariables('kine $KINE_PASSWORD')] });
  const script = scriptOf(transcript, { logText: '' });
  environment.restore();
  expect(script).toEqual({
    setup: { memberCount: 1, commandLine: "sh 'kine $KINE_PASSWORD'" },
    whyNone: "the store's command uses a variable whose value may be a secret",
  });
});
