/** Tests `--etcd-flags` with the forms in which operators keep the flags of their members. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { chaosCommand } from './commands/chaos';
import { invocationOf } from './invocation';
import { parseEtcdFlags } from './pastedFlags';
import { parseDrillFlags, parseTimeLimits } from './rehearse/drill';

const FOLDER = mkdtempSync(join(tmpdir(), 'crucible-flags-'));
const CONFIG = join(FOLDER, 'etcd.yaml');
afterAll(() => rmSync(FOLDER, { recursive: true }));

let notes: string[];
beforeEach(() => {
  notes = [];
  jest.spyOn(process.stderr, 'write').mockImplementation((text) => notes.push(String(text)) > 0);
});
afterEach(() => jest.restoreAllMocks());

const tuning = ['--quota-backend-bytes=8000', '--pre-vote'];

it.each([
  '--name=cp1 --quota-backend-bytes=8000 --listen-peer-urls=https://real:2380 --pre-vote',
  'command:\r\n - etcd\r\n - --name=real\r\n - --quota-backend-bytes=8000 # 8 kB\r\n - --pre-vote',
  'ExecStart=/usr/bin/etcd \\\n --data-dir /real \\\n --quota-backend-bytes 8000 \\\n --pre-vote',
  '["etcd","--initial-cluster=a=http://real:1,b=http://[::1]:2", "--quota-backend-bytes=8000",\n' +
    '"--pre-vote"]',
  `--log-rotation-config-json '{"real": 1}' --quota-backend-bytes="8000" --pre-vote -wal-dir=real`,
  '--force-new-cluster --quota-backend-bytes=8000 --pre-vote --discovery-password=real',
])('only the tuning remains of %j, with one note that has no value', (text) => {
  expect(parseEtcdFlags(text)).toEqual(tuning);
  expect(notes).toEqual([expect.stringContaining('Dropped')]);
  expect(notes[0]).not.toContain('real');
});

it.each([
  '#[Member]\nETCD_NAME="real"\nETCD_QUOTA_BACKEND_BYTES="8000"\n#ETCD_PRE_VOTE=true\nETCD_LOGGER=',
  'export ETCD_QUOTA_BACKEND_BYTES=8000\r\nexport ETCDCTL_USER=root:real\r\nGOGC=50\r\n',
  'ETCD_ROOT_PASSWORD=real ETCD_QUOTA_BACKEND_BYTES=8000 etcd',
  '-e ETCD_QUOTA_BACKEND_BYTES=8000 --env ETCD_SNAPSHOTS_DIR=/real',
  "environment:\n  ETCD_QUOTA_BACKEND_BYTES: '8000'\n  ETCD_DATA_DIR: /real",
  'env:\n- name: ETCD_QUOTA_BACKEND_BYTES\n  value: "8000"\n- name: ETCD_NAME\n  value: real',
  '[Service]\nType=notify\nEnvironment="ETCD_QUOTA_BACKEND_BYTES=8000" "ETCD_NAME=real"\n' +
    'EnvironmentFile=-/real\nExecStart=/usr/bin/etcd $DAEMON_ARGS\nLimitNOFILE=65536',
  'ETCD_VERSION=real\nETCD_OPTS="--quota-backend-bytes 8000"',
])('the variables %j set the quota, as a text and as a file', (text) => {
  expect(parseEtcdFlags(text)).toEqual(['--quota-backend-bytes=8000']);
  writeFileSync(CONFIG, text.replace(/^-e | --env/g, '\n'));
  expect(parseEtcdFlags(`--config-file ${CONFIG}`)).toEqual(['--quota-backend-bytes=8000']);
  expect(notes).toEqual([expect.stringContaining('Ignored'), expect.stringContaining('Ignored')]);
  expect(notes.join()).not.toContain('real');
});

it('a flag follows the variable that it overrides, and its value may look like a variable', () => {
  expect(parseEtcdFlags('--max-wals=2 --feature-gates A=true ETCD_MAX_WALS=1')).toEqual([
    '--max-wals=1',
    '--max-wals=2',
    '--feature-gates=A=true',
  ]);
});

it.each([
  ['socket-options:\n  reuse-port: true\nmax-wals: 2', ['--max-wals=2']],
  ['future:\n- deep: {a: 1}\nfeature-gates: {A: true}', ['--feature-gates=A=true']],
  ['corrupt-check-time: 5e+09', ['--corrupt-check-time=5000000000ns']],
  ['token: real\netcd-arg:\n- max-wals=2\n- --data-dir=/real', ['--max-wals=2']],
])('the configuration file %j has the flags %j', (content, flags) => {
  writeFileSync(CONFIG, content);
  expect(parseEtcdFlags(`--config-file=${CONFIG}`)).toEqual(flags);
});

it('flags that only tune a member get no note', () => {
  expect([parseEtcdFlags(` ${tuning.join('\n ')}`), notes]).toEqual([tuning, []]);
});

it.each([
  ['snapshot-count=10', 'first word'],
  ['--snapshot-count=10 000', 'word after --snapshot-count'],
  ['--log-level "a b"', 'has a space'],
  ['--config-file=/no/such/file', 'no such file'],
])('%j is rejected', (text, reason) => {
  expect(() => parseEtcdFlags(text)).toThrow(reason);
});

it('a configuration file replaces the other flags, and only its tuning remains', () => {
  writeFileSync(
    CONFIG,
    'name: real\nwal-dir:\nquota-backend-bytes: 8589934592\nelection-timeout: 1000\n' +
      'proxy: "off"\ngrpc-keepalive-interval: 5000000000\nlog-outputs: [stderr, /real.log]\n' +
      'peer-transport-security:\n  cert-file: /real.pem\nconfig-file: other.yaml\n',
  );
  expect(parseEtcdFlags(`--snapshot-count=5 --config-file ${CONFIG}`)).toEqual([
    '--quota-backend-bytes=8589934592',
    '--election-timeout=1000',
    '--grpc-keepalive-interval=5000000000ns',
  ]);
  expect(notes).toEqual([expect.stringMatching(/Dropped[^]*replaces/)]);
});

it.each([
  ['name: a\ntoken: secret: b\n', /: line 2 is not valid YAML\.$/],
  ['secret\n', /not a YAML map/],
  ['ETCD_CONFIG_FILE=other.yaml\n', /pass that one\.$/],
])('the configuration file %j is rejected without a quote', (content, reason) => {
  writeFileSync(CONFIG, content);
  expect(() => parseEtcdFlags(`--config-file=${CONFIG}`)).toThrow(reason);
});

it.each([
  '--distributed-tracing-address=real:4317',
  '--auth-token=jwt,priv-key=real.pem',
  '--peer-cert-allowed-cn=real',
  '--future=/var/lib/etcd',
])('a member with a copy of the data does not get %s either', (flag) => {
  expect([parseEtcdFlags(flag), parseDrillFlags(flag)]).toEqual([[flag], []]);
});

it('a run stores only the flags that it used', () => {
  const command = chaosCommand();
  command.parseOptions(['--etcd-flags', '--data-dir=/real --pre-vote']);
  expect(invocationOf(command).options).toContainEqual({
    flag: '--etcd-flags',
    value: '--pre-vote',
  });
});

it.each([
  ['restore=5m, failover=3s', { restore: 300, failover: 3 }],
  ['restore=5 min failover = 3s', { restore: 300, failover: 3 }],
  ['90,restore=1.5m', { restore: 90, failover: 90 }],
  ['restore=5m,1m', { restore: 300, failover: 60 }],
])('--time-limit %j is read', (text, limits) => {
  expect(parseTimeLimits(text)).toMatchObject(limits);
});

it.each([
  ['1,5m', 'decimal'],
  ['failover=2,5s', 'decimal'],
  ['1m,5m', 'Only one'],
  ['restor=5m', 'The steps are'],
])('--time-limit %j is rejected', (text, reason) => {
  expect(() => parseTimeLimits(text)).toThrow(reason);
});
