/** Gives secrets to a store that prints all it knows, and searches each output for them. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import fc from 'fast-check';
import { planText } from '../../chaos/plans/format/planFile';
import { programEnvironment } from '../../chaos/cluster/targets/processes/programEnvironment';
import { describeWithEtcd } from '../../chaos/testing';
import { sampled } from '../../properties/setup/sample';
import { shellWord } from '../base/helpers/shell';
import { op } from '../history';

jest.setTimeout(600_000);

const MAIN = join(__dirname, '../../dist/src/cli/main.js');
const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-secrets-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

/** Each secret begins and ends with a marker, so that a leak of either end is noticed. */
const LEAK = /.{0,80}(?:Zq7Wv3|Xk9Jm5).{0,80}/;
function secretsOf(characters: string) {
  const unit = fc.constantFrom(...Array.from(characters));
  const secret = fc.string({ unit, minLength: 3, maxLength: 8 }).map((one) => `Zq7Wv3${one}Xk9Jm5`);
  return fc.array(secret, { minLength: 8, maxLength: 8 });
}
const cases = fc.record({ any: secretsOf(`aB1 '"\\&<>%@:/=;*#é`), words: secretsOf('aB1-_.~!*') });
const fewRuns = { numRuns: 2, endOnFailure: true };

const write = (file: string, content: string) =>
  writeFileSync(join(DIRECTORY, file), content, { mode: 0o755 });

// The store prints its arguments and variables, and rejects every transaction of two operations.
write(
  'store',
  `#!/bin/sh
case "$1" in --version | --help | -h) exec etcd "$@" ;; esac
printf '%s\\n' "$@"
for word; do shift; case "$word" in --x-*) ;; *) set -- "$@" "$word" ;; esac; done
env | grep Zq7Wv3
node -p 'JSON.stringify(Object.values(process.env).filter((value) => value.includes("Zq7Wv3")))'
[ -z "$FAILS" ] || { printf 'panic: cannot log in with %s\\n' "$PLAIN"; exit 2; }
exec etcd "$@" --max-txn-ops=1
`,
);
const transaction = op.txn({ success: [op.put('a', '1'), op.put('b', '1')] });
write('plan.json', planText({ cluster: { members: 1 }, steps: [transaction] }));

/** Runs the plan, and returns the exit code and all outputs by their names. */
async function outputsOf(words: readonly string[], inherited: Record<string, string>) {
  const out = mkdtempSync(join(DIRECTORY, 'out-'));
  const outputs: Record<string, string> = {};
  const server = createServer((request, response) => {
    void text(request).then((body) => response.end(void (outputs['webhook'] = body)));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const webhook = `http://127.0.0.1:${(server.address() as AddressInfo).port}/Zq7Wv3hookXk9Jm5`;
  const notifications = [
    ['--webhook', webhook],
    ['--metrics-file', join(out, 'run.prom')],
    ['--on-finish', `env | grep ^CRUCIBLE_ >${out}/finish.txt # Zq7Wv3finishXk9Jm5`],
  ].flat();
  const command = [MAIN, 'chaos', 'explore', '--plan', 'plan.json', '--out', join(out, 'runs')];
  const child = spawn(process.execPath, [...command, ...notifications, ...words], {
    cwd: DIRECTORY,
    env: programEnvironment(inherited),
  });
  const [stdout, stderr] = [text(child.stdout), text(child.stderr)];
  await once(child, 'exit');
  const status = child.exitCode;
  server.close();
  for (const entry of readdirSync(out, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile()) outputs[path] = readFileSync(path, 'utf8');
  }
  return { status, outputs: { ...outputs, stdout: await stdout, stderr: await stderr } };
}

/** `masked` names outputs that must have held a secret, so that the search cannot be vacuous. */
function expectNoLeak(outputs: Record<string, string>, masked: readonly string[]): void {
  const entries = Object.entries(outputs);
  const leaks = entries.flatMap(([name, content]) => {
    return /Zq7Wv3|Xk9Jm5/.test(content) ? `${name}: ${LEAK.exec(content)![0]}` : [];
  });
  expect(leaks).toEqual([]);
  const isMasked = (end: string) =>
    entries.some(([name, content]) => name.endsWith(end) && content.includes('REDACTED'));
  expect(masked.filter(isMasked)).toEqual(masked);
}

function clusterFileWith(any: readonly string[], words: readonly string[]): string {
  const etcd =
    '--data-dir {data}/etcd --listen-peer-urls http://127.0.0.1:{peerPort} ' +
    '--listen-client-urls http://127.0.0.1:{port} --advertise-client-urls http://127.0.0.1:{port}';
  const secrets =
    `--x-password=${shellWord(any[2]!)} --x-token="$ETCD_TOKEN" ` +
    `--x-endpoint='postgres://kine:${words[0]}@127.0.0.1:{db.port}/kine'`;
  const listen = `require("net").createServer().listen({port}, "127.0.0.1")`;
  return JSON.stringify({
    command: `cat {config}/store.conf; exec {here}/store ${secrets} ${etcd}`,
    environment: { PLAIN: any[0] },
    files: { '{config}/store.conf': `requirepass ${words[1]}\n` },
    companions: {
      db: {
        prepare: ['echo', '--password', any[3]],
        command: `echo "$OTHER"; exec node -e '${listen}'`,
        environment: { OTHER: any[4] },
      },
    },
  });
}

describeWithEtcd('no output of a run holds a secret', () => {
  it('from --env, --etcd-flags or an inherited variable', () =>
    fc.assert(
      fc.asyncProperty(cases, async ({ any, words }) => {
        const flags = `--x-password=${words[0]} --x-address=https://me:${words[1]}@localhost`;
        const options = [`--env=PLAIN=${any[0]}`, '--env', `ETCD_X=${any[1]}`, '--env', 'NAMED'];
        const { status, outputs } = await outputsOf(
          ['--target', 'etcd:./store', '--etcd-flags', flags, ...options, '--json'],
          { NAMED: any[2]!, PGPASSWORD: any[3]!, DATABASE: `nats://me:${words[2]}@localhost` },
        );
        expect(status).toBe(1);
        expect(outputs).toHaveProperty('webhook');
        expectNoLeak(outputs, ['stdout', 'result.json', 'report.md', 'index.html', 'm1.log']);
      }),
      fewRuns,
    ));

  sampled(1).each([
    ['that crashes at its start', ['--env', 'FAILS=1'], ['result.json', 'm1.log', 'db.log']],
    ['that has a defect', [], ['m1.log']],
  ])('from the cluster file of a store %s', (_, options, masked) =>
    fc.assert(
      fc.asyncProperty(cases, async ({ any, words }) => {
        write('cluster.yaml', clusterFileWith(any, words));
        const target = ['--target', 'cluster:cluster.yaml', ...options];
        const { status, outputs } = await outputsOf(target, { ETCD_TOKEN: any[1]! });
        expect(status).not.toBe(0);
        expectNoLeak(outputs, masked);
      }),
      fewRuns,
    ),
  );

  it.each([
    ['command: db\nenvironment:\n  A: Zq7Wv3: Xk9Jm5\n', []],
    ['command: [db, { password: Zq7Wv3-Xk9Jm5 }]\n', []],
    ['command: db\nenvironment: { A: [Zq7Wv3-Xk9Jm5] }\n', []],
    ['command: db\n', ['--env', '1A=Zq7Wv3-Xk9Jm5']],
    ['command: db\n', ['--evn', 'A=Zq7Wv3-Xk9Jm5']],
    ['command: db\n', ['--etcd-flags', '--auth-token=jwt,priv-key=Zq7Wv3-Xk9Jm5']],
  ])('in the usage error for %j with %j', async (content, options) => {
    write('bad.yaml', content);
    const { status, outputs } = await outputsOf(['--target', 'cluster:bad.yaml', ...options], {});
    expect(status).toBe(64);
    expectNoLeak(outputs, []);
  });
});
