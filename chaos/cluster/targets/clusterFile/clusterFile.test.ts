/** Tests the parsing and validation of cluster files. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { readPage } from '../../../../src/testing/manual';
import { makeCertificates } from '../certificates';
import { clusterFileNamed, clusterFromFile, readClusterFile } from './clusterFile';
import type { RunningDocument } from './document';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-files-'));

afterAll(() => {
  rmSync(DIRECTORY, { recursive: true, force: true });
});

function write(name: string, text: string): string {
  const file = join(DIRECTORY, name);
  writeFileSync(file, text);
  return file;
}

describe('a cluster file', () => {
  it.each([
    'etcd',
    'etcd-grpc-proxy',
    'kine-sqlite',
    'kine-postgres',
    'kine-nats',
    'etcd-compose',
    'etcd-systemd',
    'etcd-statefulset',
    'etcd-pods',
  ])('is valid if it is one of the bundled files: %s', (name) => {
    expect(readClusterFile(clusterFileNamed(name)).name).toMatch(/^(?:etcd|kine)/);
  });

  it('is valid with only a "command" field, and gets defaults for the other fields', () => {
    const file = write('short.yaml', 'command: store --port {port}\n');
    expect(readClusterFile(file)).toMatchObject({
      members: 1,
      hasLeader: false,
      url: 'http://127.0.0.1:{port}',
      companions: [],
    });
    const { capabilities, missing } = clusterFromFile({ file, directory: DIRECTORY });
    expect([...capabilities]).toEqual(expect.arrayContaining(['kill', 'stop', 'pause']));
    expect(missing?.get('partition')).toBe('members of this store have no peer links');
    expect(missing?.get('leader')).toBe('this store has no leader');
  });

  it('can set every documented field in YAML, and has no other', () => {
    const program = { command: 'other', stopSignal: 'SIGINT', ready: 'true' };
    const db = { ...program, prepare: 'true', environment: { A: '1' } };
    const fields = {
      command: 'store {flags}',
      name: 'mine',
      members: 3,
      url: '{host}:{port}',
      cluster: '{name}',
      environment: { B: 'true' },
      stopSignal: 'SIGHUP',
      readySeconds: 5,
      oneByOne: true,
      without: ['hash'],
      files: { id: '1' },
      init: 'true',
      ports: ['gossip'],
      singlePort: true,
      listensOnOwnEntry: true,
      samePorts: true,
      nextPorts: 1,
      helpers: { guard: { ...program, count: 2, files: { id: '2' } } },
    };
    const tls = { cacert: 'ca.pem', cert: 'cert.pem', key: 'key.pem', serverName: 'store' };
    const { ca, cert, key } = makeCertificates(Date.now());
    for (const [name, text] of Object.entries({ ca, cert, key })) write(`${name}.pem`, text);
    const all = {
      ...fields,
      ...tls,
      flags: ['-x', ['-y', '-z']],
      leader: false,
      proxies: true,
      companions: { db },
    };
    expect(readClusterFile(write('all.yaml', stringify(all)))).toEqual({
      ...fields,
      ...tls,
      flags: [['-x'], ['-y', '-z']],
      hasLeader: false,
      hasPeers: true,
      hasProxies: true,
      companions: [{ ...db, name: 'db' }],
    });

    const [table] = /\| `command` \|.*?\n\n/s.exec(readPage('docs/reference/cluster-files.md'))!;
    const documented = table
      .match(/^\|[^|]+/gm)!
      .join()
      .match(/\w+/g)!;
    expect(Object.keys(all).sort()).toEqual(documented.sort());
    expect(() => readClusterFile(write('other.yaml', 'other: 1'))).toThrow(
      new RegExp(`valid fields:(?: \\w+,?){${documented.length}}$`),
    );
  });

  it('passes arguments and variables as they were typed', () => {
    const words = ['store', '3.10', '0700', '1e3', '0x1F', 'null', 'True', '{port}'];
    const items = words.map((word) => `  - ${word}\n`).join('');
    const text = `name: 1.0\nmembers: 2\ncommand:\n${items}environment:\n  A: 1.50\n  B:\n`;
    expect(readClusterFile(write('typed.yaml', text))).toMatchObject({
      name: '1.0',
      members: 2,
      command: words,
      environment: { A: '1.50', B: '' },
    });
  });

  it('may be a JavaScript module', () => {
    const file = write(
      'store.js',
      `module.exports = { command: ['store', '{port}'], members: 2 };`,
    );
    expect(readClusterFile(file)).toMatchObject({ command: ['store', '{port}'], members: 2 });
  });

  it.each([
    ['no command', 'members: 3', '"command" is missing'],
    [
      'a misspelled field',
      'command: a\nmember: 3',
      '"member" is an unknown field; valid fields: name, members',
    ],
    ['too many members', 'command: a\nmembers: 12', '"members" must be from 1 to 9, got 12'],
    [
      'an unknown placeholder',
      'command: a {prot}',
      'unknown placeholder "{prot}"; valid ones: {name}',
    ],
    ['an undefined companion', 'command: a {db.port}', 'unknown placeholder "{db.port}"'],
    ['an unknown capability', 'command: a\nwithout: [hashes]', '"hashes", which is not one of'],
    [
      'a companion without a command',
      'command: a\ncompanions: { db: {} }',
      '"companions.db.command"',
    ],
    ['a mapping as an argument', 'command:\n  - a\n  - b: c', 'has {"b":"c"}, which is not text'],
    ['an unquoted placeholder before text', 'command: {here}/start', 'a placeholder in quotes'],
    ['no fields at all', 'store', 'the file must have fields'],
    ['broken YAML', 'command: [a', 'Flow sequence'],
  ])('is rejected with an explanation if it has: %s', (_, text, message) => {
    const file = write('refused.yaml', text);
    expect(() => readClusterFile(file)).toThrow(file);
    expect(() => readClusterFile(file)).toThrow(message);
  });

  it('may contain shell variables, which are left for the shell to expand', () => {
    const file = write('shell.yaml', 'command: store --home ${HOME} --port {port}\n');
    expect(readClusterFile(file)).toHaveProperty('command', 'store --home ${HOME} --port {port}');
  });

  it('can name a systemd unit or a pod, from which start and stop commands are derived', () => {
    const urls = 'urls: [http://a:1, http://b:1]\n';
    const systemd = readClusterFile(write('units.yaml', `${urls}systemd: etcd@{index}\n`));
    expect(systemd).toHaveProperty('commands.length', 2);
    const { commands } = systemd as RunningDocument;
    expect(commands[1]!.stop).toBe('systemctl stop etcd@2');
    // Without `reset-failed`, systemd rejects the fifth start within ten seconds.
    expect(commands[1]!.start).toContain('systemctl reset-failed etcd@2');
    const pods = readClusterFile(write('pods.yaml', `${urls}pod: --namespace db etcd-{ordinal}\n`));
    const [firstCommands] = (pods as { commands: readonly { readonly kill: string }[] }).commands;
    expect(firstCommands!.kill).toBe('kubectl delete pod --now --namespace db etcd-0');
  });

  it.each([
    ['no control', '', '"control" must be one of systemd, container, compose, pod'],
    ['two supervisors', 'pod: a\ncontainer: b', 'and only one may be set'],
    ['an unknown command', 'control: { start: a, crash: b }', '"crash"; valid ones: start, stop'],
    ['a sidecar without a pod', 'systemd: a\nsidecar: b', 'and needs "pod"'],
    ['a sidecar with an invalid name', 'pod: a\nsidecar: b c', 'must be the name of a container'],
    ['no start command', 'control: { kill: a }', '"control" needs "start"'],
  ])('that describes a running store is rejected if it has: %s', (_, text, message) => {
    const file = write('refused.yaml', `urls: [http://a:1]\n${text}\n`);
    expect(() => readClusterFile(file)).toThrow(message);
  });

  it('that does not exist causes an error that lists the bundled files', () => {
    expect(() => clusterFileNamed('nowhere.yaml')).toThrow(
      'not one of etcd, etcd-compose, etcd-grpc-proxy',
    );
  });
});
