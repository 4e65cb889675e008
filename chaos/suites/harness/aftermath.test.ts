/** Tests the checks for leftovers and their time limits, on a fake clock. */
import { pass, runTest, type Stage, type TestVerdict } from '../../stage';
import { stubCluster } from '../../stage/testing';
import { VirtualMachine } from '../../testing/virtualMachine';
import { pause } from '../../time/wait';
import { withinResponsiveTime } from '../fixed/responsiveWait';
import type { Situation } from './situation';
import { withAftermathChecks } from './aftermath';
import { gaugesOf } from './gauges';
import { listedLease } from '../fixed/leases/listedLease';

jest.mock('./gauges');

const base = { name: 'test', needs: [] } as unknown as Situation;

async function verdictOf(situation: Situation): Promise<TestVerdict> {
  using machine = new VirtualMachine();
  const makeCluster = () => Promise.resolve(stubCluster('http://127.0.0.1:1'));
  const run = await machine.run(runTest(situation, { makeCluster, seed: '' }));
  return run.stop === undefined ? run.result : run.stop;
}

it.each<readonly [string, string, (sample: number) => number]>([
  ['fails', 'stays above its baseline', (sample) => (sample === 0 ? 2 : 3)],
  ['passes', 'returns to its baseline', (sample) => (sample === 0 || sample > 5 ? 2 : 3)],
  ['passes', 'falls slowly', (sample) => (sample === 0 ? 0 : Math.max(0, 100 - sample))],
])('a test %s if the watcher gauge %s', async (outcome, _, valueAt) => {
  let sample = 0;
  const gauges = () => new Map([['etcd_debugging_mvcc_watcher_total', valueAt(sample++)]]);
  jest.mocked(gaugesOf).mockImplementation(() => Promise.resolve(gauges()));
  const run = () => Promise.resolve(pass({ events: 1 }));
  const { verdict } = await verdictOf(withAftermathChecks({ ...base, run }));
  expect(verdict).toBe(outcome === 'fails' ? 'fail' : 'ok');
});

it.each([
  ['fail', Infinity],
  ['ok', 3],
])(
  'the verdict is %s if an ended lease is in the first %d lease lists',
  async (expected, count) => {
    let lists = 0;
    const leaseLeases = () =>
      Promise.resolve({ type: 'ok', value: { leases: lists++ < count ? ['1', '2'] : ['1'] } });
    const run = async (stage: Stage): Promise<TestVerdict> => {
      jest.spyOn(stage, 'client', 'get').mockReturnValue({ leaseLeases } as never);
      return (await listedLease(stage, ['2'])) ?? pass({ leases: 1 });
    };
    expect((await verdictOf({ ...base, run })).verdict).toBe(expected);
  },
);

it('a time limit is inconclusive, not exceeded, while the member responds slowly', async () => {
  const run = async (stage: Stage): Promise<TestVerdict> => {
    await withinResponsiveTime(stage, 3_000, () => pause(1_000).then(() => false));
    return pass({ waits: 1 });
  };
  expect(await verdictOf({ ...base, run })).toMatchObject({ verdict: 'unknown' });
});
