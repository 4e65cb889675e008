import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { watchForPanic } from './logFiles';

const SCRATCH = mkdtempSync(join(tmpdir(), 'crucible-log-'));
afterAll(() => rmSync(SCRATCH, { recursive: true }));

it('the panic of an earlier process is not blamed on a later one with the same log', () => {
  const file = join(SCRATCH, 'm1.log');
  appendFileSync(file, 'fatal error: fault\n\ngoroutine 1 [running]:\n');
  const newPanic = watchForPanic(file);
  expect(newPanic().reason).toBeUndefined();
  appendFileSync(file, 'panic: send on closed channel\n\ngoroutine 2 [running]:\n');
  expect(newPanic().reason).toBe('panic: send on closed channel');
});
