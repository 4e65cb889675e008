/** A process has a CPU time for as long as it runs, whatever its threads do meanwhile. */
import * as systemFiles from '../../../src/base/runtime/systemFiles';
import { cpuTimeMs } from './cpuTime';

afterEach(() => jest.restoreAllMocks());

/** Process 7 lists three threads. Only those with a time in nanoseconds can still be read. */
function cpuTimeWith(times: Record<string, number>) {
  jest.spyOn(systemFiles, 'tryListDirectory').mockReturnValue(['7', '8', '9']);
  jest.spyOn(systemFiles, 'tryReadFile').mockImplementation((file) => {
    const time = times[/^\/proc\/7\/task\/(\d+)\/schedstat$/.exec(file)![1]!];
    return time === undefined ? undefined : `${time} 500 12\n`;
  });
  return cpuTimeMs(7);
}

test('the CPU time is that of all threads', () => {
  expect(cpuTimeWith({ 7: 1e6, 8: 2e6, 9: 4e6 })).toBe(7);
});

test('a thread that ends after it was listed does not make its process look gone', () => {
  expect(cpuTimeWith({ 7: 1e6, 9: 4e6 })).toBe(5);
});

test('a process that ends after its threads were listed has no CPU time', () => {
  expect(cpuTimeWith({})).toBeUndefined();
});
