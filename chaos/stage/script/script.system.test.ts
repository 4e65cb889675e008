/** A script exits with 1 where the defect recurs, and with 0 only where the store is correct. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { beyondSample } from '../../../properties/setup/sample';
import type { Script } from '../../../reports/result/runReport';
import { AuthService } from '../../../src/api';
import { op } from '../../../src/history';
import { Stage } from '..';
import { Listener } from '../../suites/fixed/watches/listener';
import { makeCertificates } from '../../cluster/targets/certificates';
import { makeTarget, type TargetChoice } from '../../cluster/targets/makeTarget';
import { launchOf, type Launch } from './control';
import { correctEvents, correctOutput } from './correct';
import { etcdctlWords, NotExpressible } from './etcdctl';
import { runScript } from './runScripts';
import { scriptOf } from './script';

const directory = mkdtempSync(join(tmpdir(), 'crucible-scripts-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const CANARY = join(directory, 'canary');
const HOSTILE = `'"$(touch ${CANARY})\`touch ${CANARY}\`; \\`;

async function open(store: 'etcd' | 'reference' | TargetChoice, memberCount = 1) {
  const choice = typeof store === 'string' ? ({ kind: store, runtime: 'process' } as const) : store;
  const target = await makeTarget(choice, directory, { memberCount, cheapHashes: true });
  return Stage.open(target, { name: 'script', seed: '' });
}

/** Runs a script, in which a changed step stands for a store that behaves differently. */
async function outcomeOf(script: Script, step: RegExp | string = '', replacement = '') {
  const run = await runScript({ ...script, text: script.text!.replace(step, replacement) });
  return run?.outcome;
}

const tools = ['etcd', 'etcdctl', 'curl', 'openssl'];
const hasTools = tools.every((name) => !spawnSync(name, ['--help']).error);
if (!hasTools) it.todo(`skipped: needs ${tools.join(', ')}`);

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
    // Other responses prove nothing, since the correct ones are not known.
    expect((await runScript({ ...script, text }))?.outcome).toBe('inconclusive');
    expect(existsSync(CANARY)).toBe(false);
  });

  it(`reports a defect of ${kind} as absent only after the correct response`, async () => {
    await using stage = await open(kind);
    const { client, cluster } = stage;
    const { value } = await stage.done(
      client.send({ f: 'leaseGrant', value: { ttlSeconds: 600 } }),
    );
    await stage.done(client.put({ key: 'a', value: '1', lease: value.lease }));
    await stage.done(client.put({ key: 'a', value: 'wrong' }));
    const sinceMs = performance.now();
    await stage.done(client.range({ key: 'a' }));
    const kv = { key: 'a', value: '1', create: 2, mod: 2, version: 1, lease: value.lease };
    const correct = correctOutput({ kvs: [kv], count: 1, more: false }, {}, 2);
    const script = scriptOf(cluster.transcript, { sinceMs, correct });
    const wrongPut = /^ *must .*(?:wrong|d3Jvbmc=).*$/m;
    expect(await outcomeOf(script)).toBe('reproduced');
    expect(await outcomeOf(script, wrongPut)).toBe('not reproduced');
    expect(await outcomeOf(script, wrongPut, '$&\n$&')).toBe('inconclusive');
    expect(await outcomeOf(script, /send m1 (?:kv\/range|get)/, '$&s')).toBe('inconclusive');
  });

  beyondSample(it)(
    `reports no crash of a healthy ${kind}, and stays away from a port in use`,
    async () => {
      await using stage = await open(kind);
      await stage.done(stage.client.put({ key: 'a', value: '1' }));
      const script = scriptOf(stage.cluster.transcript, { logText: '' });
      expect((await runScript(script))?.outcome).toBe('not reproduced');
      const text = script.text!.replace('survive m1', 'kill -9 "$(<"$DIR/m1.member")"; $&');
      expect((await runScript({ ...script, text }))?.outcome).toBe('reproduced');
      const env = { ...process.env, PORTS: new URL(stage.cluster.members()[0]!.clientUrl).port };
      expect(spawnSync('bash', ['-c', script.text!], { env }).status).toBe(2);
      expect((await stage.done(stage.client.range({ key: 'a' }))).revision).toBe(2);
    },
  );
}

describe('a script for etcd', () => {
  if (!hasTools) {
    it.todo('skipped: needs etcd and curl');
    return;
  }

  beyondSample(it)(
    'keeps watches on one stream, whatever happens between their creations',
    async () => {
      await using stage = await open('etcd');
      using listener = new Listener(stage);
      listener.stream.create({ key: 'a' });
      await stage.done(stage.client.put({ key: 'b', value: '1' }));
      const sinceMs = performance.now();
      listener.stream.create({ key: 'b', revision: 2 });
      await stage.done(stage.client.put({ key: 'b', value: 'wrong' }));
      await listener.untilOrIdle(() => listener.messages.filter(({ key }) => key).length === 2);
      const kv = { key: 'b', value: '1', create: 2, mod: 2, version: 1 };
      const correct = correctEvents([{ type: 'put', kv }], 2, {});
      const script = scriptOf(stage.cluster.transcript, { sinceMs, correct });
      expect(script.text!.match(/^ *open \d/gm)).toHaveLength(1);
      expect(await outcomeOf(script)).toBe('reproduced');
      expect(await outcomeOf(script, /^ *must .*d3Jvbmc=.*$/m)).toBe('not reproduced');
      expect(await outcomeOf(script, 'm1 watch', 'm1 unknown')).toBe('inconclusive');
    },
  );

  beyondSample(it)(
    'does not take a request that the store lacks for one that it survives',
    async () => {
      await using stage = await open('etcd');
      await stage.client.range({ key: 'a', revision: 9 });
      await stage.client.send({ f: 'compact', value: { revision: 9 } });
      const script = scriptOf(stage.cluster.transcript, { logText: '' });
      expect(await outcomeOf(script)).toBe('not reproduced');
      expect(await outcomeOf(script, 'kv/compaction', 'kv/unknown')).toBe('inconclusive');
    },
  );

  const MEMBER = `etcd --name {name} --data-dir {data}/etcd --initial-cluster {cluster}
    --listen-client-urls http://{host}:{port} --advertise-client-urls http://{host}:{port}
    --listen-peer-urls http://{host}:{peerPort}
    --initial-advertise-peer-urls http://127.0.0.1:{advertisedPeerPort}`.replaceAll('\n', '');
  const cluster = '{name}=http://127.0.0.1:{peerPort}';

  async function scriptFor(document: object): Promise<Script> {
    const file = join(directory, 'cluster.yaml');
    writeFileSync(file, JSON.stringify({ name: 'own', members: 2, cluster, ...document }));
    await using stage = await open({ kind: 'cluster', file }, 2);
    await stage.done(stage.client.call(AuthService.roleAdd, { name: 'etcdctl cannot' }));
    const sinceMs = performance.now();
    await stage.done(stage.client.range({ key: 'a' }));
    return scriptOf(stage.cluster.transcript, { sinceMs });
  }

  async function scriptOfWatch(target: TargetChoice, memberCount = 1): Promise<Script> {
    await using stage = await open(target, memberCount);
    await stage.done(stage.client.put({ key: 'a', value: '1' }));
    const sinceMs = performance.now();
    using listener = new Listener(stage);
    listener.stream.create({ key: 'a', revision: 2 });
    await listener.untilOrIdle(() => listener.messages.some(({ key }) => key === 'a'));
    return scriptOf(stage.cluster.transcript, { sinceMs });
  }

  it('needs no proxies between members', async () => {
    const samePorts = process.platform === 'linux';
    expect(await outcomeOf(await scriptFor({ command: MEMBER, samePorts }))).toBe('reproduced');
  });

  beyondSample(it)('starts a control in place of the members of a cluster file', async () => {
    const script = await scriptFor({ command: MEMBER.split(/ +/) });
    const [target, baseline] = ['cluster.yaml', 'baseline.yaml'].map(
      (name) => ({ kind: 'cluster', file: join(directory, name) }) as const,
    );
    writeFileSync(baseline!.file, JSON.stringify({ name: 'base', command: 'echo other {port}' }));
    const runOn = (other: TargetChoice) =>
      runScript(
        script,
        undefined,
        launchOf(script, { target: target!, baseline: other }) as Launch,
      );
    expect((await runOn(baseline!))?.output).toMatch(/other \d+/);
    expect((await runOn(target!))?.outcome).toBe('reproduced');
    expect((await runOn({ kind: 'etcd', runtime: 'process' }))?.outcome).toBe('reproduced');
  });

  it('pins no revision after concurrent writes', async () => {
    await using stage = await open('etcd');
    await Promise.all(['a', 'b'].map((key) => stage.done(stage.client.put({ key, value: '1' }))));
    const sinceMs = performance.now();
    await stage.done(stage.client.range({ key: 'a' }));
    expect(scriptOf(stage.cluster.transcript, { sinceMs }).whyNone).toContain('race');
  });

  it('expands the placeholders of variables, which it reads from its own', async () => {
    const member = MEMBER.replace(/--listen-client\S+ \S+/, '');
    const script = await scriptFor({
      command: `[ "$SEED" = Zq7-seed-{name} ] && exec ${member}`,
      environment: { ETCD_LISTEN_CLIENT_URLS: 'http://{host}:{port}', SEED: 'Zq7-seed-{name}' },
    });
    expect(JSON.stringify(script)).not.toContain('Zq7');
    expect(await outcomeOf(script)).toBe('reproduced');
  });

  it.each([
    ['curl', ''],
    ['etcdctl', '--enable-grpc-gateway=false'],
  ])('reaches a store that demands a certificate with %s, and holds no key', async (tool, flag) => {
    const { ca, cert, key, client } = makeCertificates(Date.now(), 'client');
    const files = { ca, cert, key, clientCert: client!.cert, clientKey: client!.key };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
    const command = `${MEMBER.replaceAll('client-urls http', '$&s')} ${flag} --client-cert-auth \
      --cert-file {here}/cert --key-file {here}/key --trusted-ca-file {here}/ca`;
    const fields = { command, cluster, cacert: 'ca', cert: 'clientCert', key: 'clientKey' };
    const target = { kind: 'cluster', file: join(directory, 'tls.yaml') } as const;
    writeFileSync(target.file, JSON.stringify(fields));
    const script = await scriptOfWatch(target);
    expect(script).toMatchObject({ client: tool });
    expect(script).toHaveProperty('variables', expect.arrayContaining(['CLIENT_KEY']));
    expect(JSON.stringify(script)).not.toContain(client!.key.split('\n')[1]);
    expect(await outcomeOf(script)).toBe('reproduced');
    // The control serves no TLS.
    const launch = launchOf(script, { target, baseline: { kind: 'etcd', runtime: 'process' } });
    expect((await runScript(script, undefined, launch as Launch))?.outcome).toBe('reproduced');
  });

  it('makes new certificates in place of those of the run', async () => {
    const script = await scriptOfWatch({ kind: 'etcd', runtime: 'process', tls: true }, 2);
    expect(script.text).not.toMatch(/PRIVATE KEY|member-key/);
    expect(await outcomeOf(script)).toBe('reproduced');
  });

  it('sets up what a cluster file describes, and reads its secrets from variables', async () => {
    const environment = jest.replaceProperty(process, 'env', {
      ...process.env,
      KINE_X: 'Zq7-four',
    });
    const checks = [
      `grep -qx "url = unnamed.{port} & [$]"'[{]port[}]' {config}/store.conf`,
      'echo "$WORD $SHORT" | grep -q "^Zq7.*one on$"',
      '[ "$KINE_X" ] && ! env | grep -q ^KINE_X',
      ': --password Zq7-two postgres://kine:Zq7-three@db',
    ];
    const script = await scriptFor({
      command: `${checks.join(' && ')} && exec ${MEMBER}`,
      environment: { WORD: "Zq7 'one", SHORT: 'on' },
      files: { 'store.conf': 'password = Zq7-five\nurl = unnamed-{port} & ${port}\n' },
      init: 'true',
      companions: {
        db: { prepare: 'touch prepared', command: 'sleep 600', ready: '[ -e prepared ]' },
      },
    });
    environment.restore();
    expect(JSON.stringify(script)).not.toMatch(
      /Zq7-|Zq7 |SHORT=on|unnamed-|--password|touch prepared/,
    );
    expect(script.variables).toEqual(
      expect.arrayContaining([
        'WORD',
        'SHORT',
        'KINE_X',
        'FILE_STORE_CONF',
        'COMMAND',
        'DB_PREPARE',
      ]),
    );
    expect(await outcomeOf(script)).toBe('reproduced');
    const { status, stdout } = spawnSync('bash', ['-c', script.text!], { encoding: 'utf8' });
    expect([status, stdout]).toEqual([2, expect.stringContaining(script.variables!.join(' '))]);
  });
});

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

it('lets a store reject the last write before a crash, but no earlier one', async () => {
  await using stage = await open('reference');
  for (const key of ['a', 'b']) await stage.done(stage.client.put({ key, value: '1' }));
  const { text } = scriptOf(stage.cluster.transcript, { logText: '' });
  expect(text!.match(/\S* ?must m1 \S*put/g)).toEqual([
    ' must m1 put',
    'enough=is_answer must m1 put',
  ]);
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

  it.each([
    [0, '{"code":3,"message":"etcdserver: invalid sort option"}'],
    [0, '{"code":2,"message":"URL scheme must be http"}'],
    [0, '{"code":9,"message":"etcdserver: bad leader transferee"}'],
    [0, '{"code":12,"message":"this order is not supported"}'],
    [2, '{"code":9,"message":"etcdserver: not leader"}'],
    [2, '{"code":16,"message":"etcdserver: invalid auth token"}'],
    [2, '{"code":14,"message":"etcdserver: request timed out"}'],
    [2, '{"code":5,"message":"Not Found"}'],
    [2, 'no response'],
  ])('of a crash exits with %i if the crashing request gets %s', (status, response) => {
    const request = `request() { echo '${response}'; }`;
    for (const steps of ['send m1; expect is_answer', 'enough=is_answer must m1'])
      expect(run(`${request}; ${steps}; correct_if true`).status).toBe(status);
  });

  const CANCELED = '{"canceled":true}';
  const DENIAL = "defect_if is_served; correct_if is_rejected 'permission denied'";
  const event = (revision: number): string =>
    `{"result":{"events":[{"kv":{"mod_revision":"${revision}"}}]}}`;
  const progress = (revision: number): string => `{"result":{"header":{"revision":"${revision}"}}}`;
  const EVENTS = `defect_if false; correct_if has_events 2 '${event(3)}'`;

  it.each([
    [2, CANCELED, `defect_if matches '${CANCELED}' '${CANCELED}'`],
    [1, `${CANCELED}\n${CANCELED}`, `defect_if matches '${CANCELED}' '${CANCELED}'`],
    [1, '{"header":{}}', DENIAL],
    [0, '{"code":7,"message":"etcdserver: permission denied"}', DENIAL],
    [2, '{"code":14,"message":"etcdserver: request timed out"}', DENIAL],
    [2, '{"code":5,"message":"Not Found"}', DENIAL],
    [2, 'no response', DENIAL],
    [2, '<html>Bad Gateway</html>', "defect_if has_error denied; correct_if matches '{}'"],
    [2, '{}', "expect has_error compacted; defect_if false; correct_if matches '{}'"],
    [0, [progress(2), event(3), progress(3)].join('\n'), EVENTS],
    [2, [progress(3), event(3)].join('\n'), EVENTS],
    [2, [event(3), progress(2)].join('\n'), EVENTS],
    [2, `${event(3)}\nthe stream has ended`, EVENTS],
  ])('exits with %i after the response %j', (status, response, checks) => {
    expect(run(`unset CRASH; response='${response}'; ${checks}`).status).toBe(status);
  });

  it.each([
    [0, '{"count":"1"}'],
    [1, '{"count":"2"}'],
    [1, '{"count":"1","authRevision":"2"}'],
    [2, 'Not Found'],
  ])('exits with %i if one of two members responds with %s', (status, second) => {
    const request = `request() { [ $1 = m1 ] && echo '{"count":"1"}' || echo '${second}'; }`;
    const steps = `unset CRASH; sleep() { :; }; ${request}; compare 'm1 m2' kv/range {}`;
    expect(run(steps).status).toBe(status);
  });

  it('notices a crash of a member that was being stopped', () => {
    const steps = `CRASH=oops; echo 'panic: oops' >"$DIR/m1.log"; survive`;
    expect(run(steps).status).toBe(1);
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
