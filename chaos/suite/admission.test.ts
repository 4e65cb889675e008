import { Admission, SAMPLE_MS } from './admission';

/** Returns how many tests run after `samples` samples of a machine with this share of idle time. */
function runningAfter(samples: number, { idleShare = 0, cores = 2, freeBytes = 2 ** 33 }) {
  let nowMs = 0;
  const admission = new Admission({
    cores,
    nowMs: () => nowMs,
    cpuTimes: () => ({ idleMs: nowMs * cores * idleShare, totalMs: nowMs * cores }),
    freeBytes: () => freeBytes,
  });
  let running = 0;
  for (; nowMs <= samples * SAMPLE_MS; nowMs += SAMPLE_MS) {
    while (admission.admits(running)) running += 1;
  }
  return running;
}

describe('the admission of tests', () => {
  it('starts two tests per core on a machine without idle time', () => {
    expect(runningAfter(50, { idleShare: 0 })).toBe(4);
    expect(runningAfter(50, { idleShare: 0.02, cores: 4 })).toBe(8);
  });

  it('adds one test per idle core and sample, so that their load shows before more start', () => {
    expect(runningAfter(1, { idleShare: 0.4 })).toBe(5);
    expect(runningAfter(3, { idleShare: 0.9 })).toBe(10);
  });

  it('stops at a limit even if the machine always looks idle', () => {
    expect(runningAfter(50, { idleShare: 1 })).toBe(14);
    expect(runningAfter(50, { idleShare: 1, cores: 64 })).toBe(32);
  });

  it('runs one test at a time when memory is short', () => {
    expect(runningAfter(50, { idleShare: 1, freeBytes: 2 ** 27 })).toBe(1);
  });
});
