/** Tests on virtual time when a silent store is reported, and when the run gives up on it. */
import { MachineBusy } from '../time/clock';
import * as machine from '../time/machine';
import { pause } from '../time/wait';
import { Liveness } from './liveness';

const LIMIT_MS = 30_000;
const healthy = { members: () => [], unexpectedExits: () => [] };
const quiet = { limitMs: LIMIT_MS, report: () => undefined };
const diskTakes = (ms: number) =>
  jest.spyOn(machine, 'touchDisk').mockImplementation(() => pause(ms));

beforeEach(() => {
  jest.useFakeTimers();
  diskTakes(20);
});
afterEach(() => jest.useRealTimers());

it('reports 5 s of unresponsiveness outside faults once, then the recovery', async () => {
  const notices: string[] = [];
  using liveness = new Liveness(healthy, { ...quiet, report: (text) => notices.push(text) });
  liveness.fault(true);
  await jest.advanceTimersByTimeAsync(20_000);
  liveness.fault(false);
  await jest.advanceTimersByTimeAsync(4_000);
  expect(notices).toEqual([]);
  await jest.advanceTimersByTimeAsync(10_000);
  liveness.onResponse();
  liveness.onResponse();
  expect(notices).toEqual(['the store has not responded for 5 s', 'the store responds again']);
});

it('gives up after 3 s of silence if a process that the store needs has crashed', async () => {
  const cluster = {
    members: () => [{ name: 'm1', state: 'running' }],
    companions: { list: () => [{ name: 'db', state: 'down' }] },
    unexpectedExits: () => [{ member: 'db', isCompanion: true }],
  };
  using liveness = new Liveness(cluster as never, quiet);
  await jest.advanceTimersByTimeAsync(3_500);
  expect(liveness.silenceSignal.aborted).toBe(true);
});

it('gives up at the limit if the disk responds', async () => {
  using liveness = new Liveness(healthy, quiet);
  await jest.advanceTimersByTimeAsync(LIMIT_MS);
  expect(liveness.silenceSignal.aborted).toBe(true);
});

it('does not blame the store for a stall of the disk that outlasts the limit', async () => {
  diskTakes(2 * LIMIT_MS);
  using liveness = new Liveness(healthy, quiet);
  await jest.advanceTimersByTimeAsync(3 * LIMIT_MS);
  expect(liveness.silentMs).toBeLessThan(3_000);
});

it('gives up in the end if the disk never responds', async () => {
  diskTakes(100 * LIMIT_MS);
  using liveness = new Liveness(healthy, quiet);
  await jest.advanceTimersByTimeAsync(7 * LIMIT_MS);
  expect(liveness.silenceSignal.reason).toBeInstanceOf(MachineBusy);
});
