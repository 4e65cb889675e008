/** Pins the tests, seeds, work and check ids of command lines, which users' jobs rely on. */
import { crc32 } from 'node:zlib';

import { Random } from '../../chaos/time/random';
import { scenarioNames, verifyNames } from '../../chaos/run/catalogue';
import { FakeBuild } from './testing/simulatedJobs/templates/fakeBuild';
import { Workplace } from './testing/simulatedJobs/templates/workplace';

/** Replaces a long list of situations with their count and their checksum. */
function abridged(all: readonly string[]): string {
  const situations = all.filter((one) => one.startsWith('situations/')).sort();
  const others = all.filter((one) => !situations.includes(one));
  const count = `${situations.length} of situations (${crc32(situations.join()).toString(16)})`;
  return [...others, ...(situations.length > 4 ? [count] : situations)].join(', ');
}

async function run(line: string): Promise<string> {
  using place = new Workplace();
  const build = new FakeBuild(new Map(), { slowness: 1 }, new Random('presets'));
  const code = await place.crucible(`${line} --target etcd --seed s`, build);
  const { title, properties } = place.result();
  const ids = properties.map(({ id, verdict }) => (verdict === 'ok' ? id : `${id} (${verdict})`));
  const started = abridged(build.log).replaceAll('"', '');
  return `${title}, exit code ${code}\nstarted: ${started}\nchecks: ${abridged(ids)}`;
}

it.each([
  'verify',
  'verify --minutes 4',
  'verify --auth --cases 2',
  'verify --profile kubernetes --cases 2',
  'verify --quick',
  'verify --quick --minutes 2',
  'verify --quick --profile kubernetes',
  'verify --quick --only kill,api',
  'verify --quick --only kill,disk',
  'verify --quick --only api,disk',
  'verify --step lag',
  'verify --only api',
  'verify --only explore --cases 7',
  'verify --only explore --request-seconds 5',
  'verify --only explore,kill',
  'verify --only explore,kill --cases 7',
  'verify --only kill,txn',
  'verify --only lag,explore,txn --minutes 5',
  'verify --only txn,kv',
  'verify --only kv --minutes 3',
  'verify --only requests,compaction',
  'verify --only requests,stored-leases',
  'verify --only situations --situation stored-leases',
  'verify --only stored-leases --profile kubernetes',
  'verify --workload kv --situation-seconds 0 --seconds 20',
  'verify --request-seconds 5 --situation-seconds 30',
  'verify --request-seconds 0 --situation stored-leases --seconds 50',
  'chaos kill',
  'chaos kill lag --quick',
  'chaos kill memory --short',
  'chaos kill --shard 2/2',
  'chaos --all --minutes 30 --shard 2/4',
  'chaos memory lag kill --minutes 2',
  'chaos explore kill partition --minutes 2',
  'chaos explore crashes kill partition rolling membership --minutes 10',
])('%s', async (line) => {
  expect(await run(line)).toMatchSnapshot();
});

it.each([
  ['verify --only workloads,txn', 'either all workloads'],
  ['verify --quick --only kill,txn', '--quick has only'],
  ['verify --only kill --seconds 5', 'does not apply to long tests'],
])('%s is rejected, as it would do less than it names', async (line, message) => {
  await expect(run(line)).rejects.toThrow(message);
});

it('each name has one meaning, and the part and the scenario `explore` are one test', () => {
  const names = [...verifyNames, ...scenarioNames];
  expect(names.filter((name, i) => names.indexOf(name) !== i)).toEqual(['explore']);
});
