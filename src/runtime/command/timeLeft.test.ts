import fc from 'fast-check';
import { describeTimeLeft, PhaseTimer } from './timeLeft';

function timerOf(expectedSeconds: number) {
  const clock = { now: 0 };
  return { clock, timer: new PhaseTimer(expectedSeconds, () => clock.now) };
}

describe('the time left in a phase', () => {
  it('counts down once the phase has begun, and stays above 0 until it ends', async () => {
    const { clock, timer } = timerOf(60);
    clock.now = 100;
    expect(timer.secondsLeft).toBe(60);
    await timer.time(() => {
      clock.now = 120;
      expect(timer.secondsLeft).toBe(40);
      clock.now = 500;
      expect(timer.secondsLeft).toBe(2);
      return Promise.resolve();
    });
    expect(timer.secondsLeft).toBe(0);
  });

  it('lies between the expected and the observed pace', () => {
    const seconds = fc.integer({ min: 1, max: 1_000 });
    const percent = fc.integer({ min: 1, max: 99 });
    fc.assert(
      fc.property(seconds, seconds, percent, (expected, actual, donePercent) => {
        const { clock, timer } = timerOf(expected);
        const done = donePercent / 100;
        timer.begin();
        clock.now = done * actual;
        timer.setDone(done);
        const total = timer.secondsLeft / (1 - done);
        expect(total).toBeGreaterThan(Math.min(expected, actual) - 1e-6);
        expect(total).toBeLessThan(Math.max(expected, actual) + 1e-6);
      }),
    );
  });

  it('does not jump when the first step is slow', () => {
    const { clock, timer } = timerOf(120);
    timer.begin();
    clock.now = 10;
    timer.setDone(0.01);
    expect(describeTimeLeft(timer.secondsLeft)).toBe('about 2 min left');
  });
});
