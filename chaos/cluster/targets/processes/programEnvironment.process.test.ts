import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describeWithEtcd, quickTimings } from '../../../testing';
import { waitFor } from '../../../time/wait';
import { etcdProcess } from './etcdProcess';
import { MemberProcess } from './memberProcess';
import { programEnvironment, withNamedVariables } from './programEnvironment';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-environment-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));
afterEach(() => jest.restoreAllMocks());

function inherit(variables: Record<string, string>): void {
  jest.replaceProperty(process, 'env', { ...process.env, ...variables });
}

describe('the environment of a started program', () => {
  it.each([
    'ETCD_CONFIG_FILE',
    'ETCD_WAL_DIR',
    'ETCDCTL_ENDPOINTS',
    'ETCDUTL_DATA_DIR',
    'KINE_ENDPOINT',
    'KUBECONFIG',
    'KUBERNETES_SERVICE_HOST',
    'KUBE_FEATURE_WatchListClient',
    'PGDATA',
  ])('drops an inherited store setting unless it is passed explicitly: %s', (name) => {
    expect(programEnvironment({}, { [name]: 'inherited' })).toEqual({});
    expect(programEnvironment({ [name]: 'a' }, { [name]: 'inherited' })).toEqual({ [name]: 'a' });
  });

  it.each(['PATH', 'JAVA_HOME', 'GOGC', 'PGPASSWORD', 'ETCD_UNSUPPORTED_ARCH', 'MY_ETCD_BIN'])(
    'keeps an inherited variable that does not configure a store: %s',
    (name) => expect(programEnvironment({}, { [name]: 'a' })).toEqual({ [name]: 'a' }),
  );

  it('is applied to member processes', async () => {
    inherit({ ETCD_WAL_DIR: '/real', MY_STORE_MODE: 'fast' });
    const logFile = join(DIRECTORY, 'env.log');
    const environment = { ETCD_LOG_LEVEL: 'debug' };
    const options = { name: 'm1', command: 'env', argv: [], marker: DIRECTORY };
    const member = new MemberProcess({ ...options, environment, logFile });
    await member.start();
    await waitFor(() => member.unexpectedExits[0], { what: 'env to exit', limitMs: 30_000 });
    const lines = readFileSync(logFile, 'utf8').split('\n');
    expect(lines).toEqual(expect.arrayContaining(['ETCD_LOG_LEVEL=debug', 'MY_STORE_MODE=fast']));
    expect(lines).not.toContain('ETCD_WAL_DIR=/real');
  });
});

describe("a member's shell command that uses a non-inherited variable such as ETCD_VERSION", () => {
  const value = `it's "3.5" $(false)\n`;
  const run = (script: string, explicit = {}): string => {
    const inherited = { PATH: process.env['PATH'], ETCD_VERSION: value };
    const argv = ['-c', withNamedVariables(script, inherited)];
    const env = programEnvironment(explicit, inherited);
    return execFileSync('/bin/sh', argv, { encoding: 'utf8', env });
  };

  it('expands the variable without exporting it', () => {
    expect(run('printf %s "${ETCD_VERSION}"; env | grep ETCD_; true')).toBe(value);
  });

  it('uses an explicitly passed value instead of the value in the parent environment', () => {
    expect(run('printf %s "$ETCD_VERSION"', { ETCD_VERSION: '3.6' })).toBe('3.6');
  });
});

describeWithEtcd("etcd started from an operator's shell", () => {
  const productionDir = join(DIRECTORY, 'real');
  const config = join(DIRECTORY, 'etcd.yaml');
  const variables = {
    ETCD_CONFIG_FILE: config,
    ETCD_WAL_DIR: join(productionDir, 'wal'),
    ETCD_DATA_DIR: join(productionDir, 'data'),
    ETCD_VERSION: '3.5.0',
  };

  beforeAll(() => {
    mkdirSync(productionDir);
    const urls = 'listen-client-urls: http://127.0.0.1:0\nlisten-peer-urls: http://127.0.0.1:0';
    writeFileSync(config, `data-dir: ${productionDir}/data\n${urls}\n`);
  });

  it.each(Object.entries(variables))('ignores the inherited variable %s', async (name, value) => {
    inherit({ [name]: value });
    await using cluster = await etcdProcess({ memberCount: 1, ...quickTimings }).start();
    expect(await cluster.leader()).toBe('m1');
    expect(readdirSync(productionDir)).toEqual([]);
  });

  it('gets variables passed with --env, and the CLI lists those that are not inherited', () => {
    const main = join(__dirname, '../../../../dist/src/cli/main.js');
    const args = ['validate', '--target', 'etcd', '--env', 'ETCD_MAX_TXN_OPS=many'];
    const env = { ...programEnvironment(), ...variables };
    const { stderr } = spawnSync(process.execPath, [main, ...args], { encoding: 'utf8', env });
    expect(stderr).toContain('Members do not inherit ETCD_CONFIG_FILE, ETCD_DATA_DIR, ');
    expect(stderr).toMatch(/invalid\s+value\s+"many"\s+for\s+ETCD_MAX_TXN_OPS/);
    expect(readdirSync(productionDir)).toEqual([]);
  });
});
