/** A night continues the folder of an earlier version, and changes none of its runs. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

import { packageDirectory } from '../../../reports';
import { storedRuns } from '../../../reports/result/storedRuns';
import { FakeJob } from './testing/fakeJob';

const ARCHIVE = join(packageDirectory(), 'properties/stored/026c7f35/nights.tgz');

it.each([0, -9_000])(
  'a night follows the night of 026c7f35, with a clock that is off by %i hours',
  async (hours) => {
    using job = new FakeJob();
    execFileSync('tar', ['-xzf', ARCHIVE, '-C', job.root]);
    const folder = join(job.root, 'nights');
    const [old] = storedRuns(folder).runs;
    job.shiftClock(hours);
    expect(await job.night('reference --only=drill --backup=a.db')).toBe(0);
    expect(storedRuns(folder).runs).toEqual([expect.objectContaining({ label: old!.label }), old]);
    expect(job.read('nights/summary.md')).toContain('🟩🟩');
  },
  60_000,
);
