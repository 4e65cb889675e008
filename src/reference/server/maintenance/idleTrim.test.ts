/** Tests when an idle member returns memory to the system, using a fake clock. */
import { IdleTrim } from './idleTrim';
import { TestRuntime } from '../testing/testRuntime';
import { MIB } from '../../../base/helpers/sizes';

const QUIET_MS = 5_000;

function startIdleTrim() {
  const runtime = new TestRuntime();
  const log = { bytesWritten: 0, trims: 0 };
  const trim = new IdleTrim({
    runtime,
    quietMs: QUIET_MS,
    bytesWritten: () => log.bytesWritten,
    trim: () => log.trims++,
  });
  /** Advances the clock `times` intervals, writing `bytes` in each. Returns the trim count. */
  const advance = (times: number, bytes: number): number => {
    for (let i = 0; i < times; i++) {
      log.bytesWritten += bytes;
      runtime.advance(QUIET_MS);
    }
    return log.trims;
  };
  return { runtime, trim, advance };
}

describe('releasing memory when a member is idle', () => {
  it('happens once after each period of load', () => {
    const { advance } = startIdleTrim();
    expect(advance(3, 10 * MIB)).toBe(0);
    expect(advance(1, 0)).toBe(1);
    expect(advance(10, 0)).toBe(1);
    expect(advance(1, 10 * MIB)).toBe(1);
    expect(advance(1, 0)).toBe(2);
  });

  it('happens even if the log grows slightly, as it does with lease keep-alives', () => {
    const { advance } = startIdleTrim();
    advance(1, 10 * MIB);
    expect(advance(1, 1000)).toBe(1);
  });

  it('does not happen after a very small load', () => {
    const { advance } = startIdleTrim();
    expect(advance(10, 1000)).toBe(0);
  });

  it('does not happen under sustained load', () => {
    const { advance } = startIdleTrim();
    expect(advance(100, MIB)).toBe(0);
  });

  it('does not happen after the member was closed', () => {
    const { advance, trim } = startIdleTrim();
    advance(1, 10 * MIB);
    trim.stop();
    expect(advance(5, 0)).toBe(0);
  });
});
