/** What an etcd user types is accepted, or rejected with a corrected command that works. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import fc from 'fast-check';
import { commandLineOf } from '../../../reports';
import { invocationOf } from '../invocation';
import { correctionsIn, parsed, rejection } from '../testing/parseWords';
import { canonicalTarget } from '../verify/targetSpelling';
import { Mistake } from './mistake';

const MAIN = join(__dirname, '../../../dist/src/cli/main.js');

describe('a target', () => {
  it.each([
    ['verify', 'reference'],
    ['verify etcd', 'etcd'],
    ['verify etcd --target etcd', 'etcd'],
    ['validate etcd', 'etcd'],
    ['chaos etcd kill', 'etcd'],
    ['chaos kill,lag a:2379', 'endpoints:a:2379'],
    ['verify --endpoints a:2379,b:2379', 'endpoints:a:2379,b:2379'],
    ['verify --endpoints=etcd:2379 --endpoints b:2379', 'endpoints:etcd:2379,b:2379'],
    ['verify --target https://a:2379,https://b:2379', 'endpoints:https://a:2379,https://b:2379'],
    ['verify --target 127.0.0.1:2379', 'endpoints:127.0.0.1:2379'],
    ['verify [::1]:2379', 'endpoints:[::1]:2379'],
    ['verify --target /opt/etcd-3.5/etcd', 'etcd:/opt/etcd-3.5/etcd'],
    ['verify ./etcd-3.5,./etcd-3.6', 'etcd:./etcd-3.5,./etcd-3.6'],
    ['verify --target store.yaml', 'cluster:store.yaml'],
    ['verify localhost.yml', 'cluster:localhost.yml'],
    ['verify image:localhost:5000/etcd:v3', 'image:localhost:5000/etcd:v3'],
    ['worker --target a:2379', 'endpoints:a:2379'],
  ])('is understood in: crucible %s', async (line, target) => {
    expect((await parsed(line)).opts()).toMatchObject({ target });
  });

  it('never comes from ETCDCTL_ENDPOINTS, and a notice says so', async () => {
    const environment = jest.replaceProperty(process, 'env', { ETCDCTL_ENDPOINTS: 'a:2379' });
    const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
    try {
      expect((await parsed('verify')).opts()).toMatchObject({ target: 'reference' });
      await parsed('verify etcd');
      expect(write.mock.calls).toEqual([[expect.stringContaining('ETCDCTL_ENDPOINTS is ignored')]]);
    } finally {
      write.mockRestore();
      environment.restore();
    }
  });

  it('is recorded once, as --target, however it was spelled', async () => {
    const command = await parsed('verify --minutes=5m --endpoints a:2379 a:2379');
    expect(commandLineOf(invocationOf(command, []))).toBe(
      'crucible verify --target endpoints:a:2379 --minutes 5m',
    );
  });

  it('that is an address becomes a live cluster or an error, whatever the host is called', () => {
    const scheme = fc.constantFrom('', 'http://', 'https://', 'grpc://');
    const name = fc.constantFrom('etcd', 'cluster', 'image', 'reference', 'endpoints', 'a.yaml');
    const host = fc.oneof(name, fc.constantFrom('localhost', 'db-1.example.com'), fc.ipV4());
    const port = fc.integer({ min: 1, max: 70_000 });
    const address = fc
      .tuple(scheme, host, port, fc.constantFrom('', '/', '/etcd', '/a.yaml'))
      .map(([before, hostName, number, path]) => `${before}${hostName}:${number}${path}`);
    fc.assert(
      fc.property(fc.array(address, { minLength: 1, maxLength: 3 }), (addresses) => {
        let target = 'endpoints:';
        try {
          target = canonicalTarget(addresses.join(','));
        } catch (error) {
          if (!(error instanceof Mistake)) throw error;
        }
        expect(target).toMatch(/^endpoints:/);
      }),
      { numRuns: 500 },
    );
  });
});

describe('a mistake', () => {
  it.each([
    ['verfy etcd', 'verify etcd'],
    ['etcd', 'verify etcd'],
    ['fleet stauts', 'fleet status'],
    ['--endpoints a:2379 advise', 'advise --endpoints a:2379'],
    ['verify --endpoint=a:2379', 'verify --endpoints=a:2379'],
    ['verify -endpoints a:2379', 'verify --endpoints a:2379'],
    ['verify --endpoints a,b', 'verify --endpoints a:2379,b:2379'],
    ['verify --endpoints a:2379 b:2379', 'verify --endpoints a:2379,b:2379'],
    ['verify --target 127.0.0.1', 'verify --target 127.0.0.1:2379'],
    ['verify --target http://a:2379/v3', 'verify --target http://a:2379'],
    ['verify --target etcd:2379', 'verify --target endpoints:etcd:2379'],
    ['verify --target etcd:http://a:2379', 'verify --target endpoints:http://a:2379'],
    ['verify --target ./deploy.sh', 'verify --target etcd:./deploy.sh'],
    ['verify quay.io/coreos/etcd:v3.5.1', 'verify image:quay.io/coreos/etcd:v3.5.1'],
    ['verify bitnami/etcd', 'verify image:bitnami/etcd'],
    ['verify kine', 'verify cluster:kine-sqlite'],
    ['verify ectd', 'verify etcd'],
    ['explore etcd', 'chaos explore etcd'],
    ['verify txn', 'verify --only txn'],
    ['verify kill', 'verify --only kill'],
    ['verify --situation stored-lease', 'verify --situation stored-leases'],
    ['verify --only=request,workloads', 'verify --only=requests,workloads'],
    ['verify --profile k8s', 'verify --profile kubernetes'],
    ['verify --tls=true', 'verify --tls'],
    ['verify --duration 5m', 'verify --minutes 5m'],
    ['chaos kill --seconds 30', 'chaos kill --minutes 30s'],
    ['chaos --scenario kill', 'chaos --only kill'],
    ['advise --target a:2379', 'advise --endpoints a:2379'],
    ['rehearse a.db --too etcd', 'rehearse a.db --to etcd'],
  ])('in "%s" is corrected to "%s"', async (line, corrected) => {
    expect(correctionsIn(await rejection(line))).toEqual([corrected]);
    expect(await rejection(corrected)).toBe('accepted');
  });

  it('that names two stores offers each of them', async () => {
    expect(correctionsIn(await rejection('verify etcd --endpoints a:2379'))).toEqual([
      'verify --endpoints a:2379',
      'verify etcd',
    ]);
  });

  it.each([
    ['verify --insecure-skip-tls-verify', 'pass the CA with --cacert'],
    ['verify --situation leases', 'similar names: '],
    ['verify etcd:3.5', 'does not download etcd 3.5'],
    ['verify --owm', 'unknown option --owm'],
    ['verify --quick --seconds 5', 'cannot be used with'],
    ['verify --minutes 5x', 'a duration such as 90s'],
  ])('in "%s" is explained without a guess', async (line, explanation) => {
    const text = await rejection(line);
    expect(text.replaceAll(/\s+/g, ' ')).toContain(explanation);
    expect(correctionsIn(text)).toEqual([]);
  });

  it.each([
    'verify --endpoint a:2379 --user root:hunter2 --password=hunter2',
    'verify --minuts 5 --webhook https://a/hunter2',
    'verify --target http://root:hunter2@a:2379',
    'verify root:hunter2@a:2379',
    'verify --usr root:hunter2',
    'worker --redsi redis://:hunter2@a:6379',
  ])('in "%s" does not print the secret', async (line) => {
    const text = await rejection(line);
    expect(text).toMatch(/^error: /);
    expect(text).not.toContain('hunter2');
  });

  it('is one line with --json, since a program reads it', async () => {
    expect(await rejection('verify ectd --json')).toMatch(/^error: .*\n$/);
  });

  it.each([
    ['chaos etcd', ['chaos etcd kill', 'chaos etcd --all']],
    ['chaos kil', ['chaos kill']],
    ['chaos etcd --only txn', ['verify etcd --only txn']],
    ['verify --quick --only txn', ['verify --only txn']],
    ['advise', ['advise --endpoints 127.0.0.1:2379']],
    ['fleet start --bogus', []],
  ])('in "%s" makes the program exit with code 64', (line, corrections) => {
    const options = { encoding: 'utf8', env: {} } as const;
    const { status, stderr } = spawnSync(process.execPath, [MAIN, ...line.split(' ')], options);
    expect([status, correctionsIn(stderr)]).toEqual([64, corrections]);
  });
});

describe('a duration or a size', () => {
  it.each([
    ['verify --minutes 5m', { minutes: 5 }],
    ['verify --minutes 1h30m --seconds 2min', { minutes: 90, seconds: 120 }],
    [
      'verify --request-seconds 0s --situation-seconds 1m',
      { requestSeconds: 0, situationSeconds: 60 },
    ],
    ['chaos --minutes 90s', { minutes: 1.5 }],
    ['fleet start --redis redis://a --hours 3d', { hours: 72 }],
    ['advise a:2379 --memory-limit 1.5Gi', { memoryLimit: 1.5 * 2 ** 30 }],
    ['serve --quota-backend-bytes 8GiB', { quotaBackendBytes: 2 ** 33 }],
    ['serve --election-timeout 2s', { electionTimeout: 2_000 }],
  ])('is converted to the unit of its flag in: crucible %s', async (line, options) => {
    expect((await parsed(line)).opts()).toMatchObject(options);
  });

  it.each([
    'verify --minutes 0m',
    'verify --seconds=-5s',
    'verify --seconds=',
    'worker --minutes 1h',
    'advise --memory-limit 8',
  ])('is rejected in: crucible %s', async (line) =>
    expect(await rejection(line)).toContain('is invalid'),
  );
});
