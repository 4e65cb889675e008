/** A night continues the folder of an earlier version, and changes none of its runs. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

import { storedBy, versionsWith } from '../../../properties/stored/testing/versions';
import { storedRuns } from '../../../reports/result/storedRuns';
import { FakeJob } from './testing/fakeJob';

const cases = versionsWith('nights.tgz').flatMap((version) =>
  [0, -9_000].map((hours) => [version, hours] as const),
);

it.each(cases)(
  'a night follows the night of %s, with a clock that is off by %i hours',
  async (version, hours) => {
    using job = new FakeJob();
    execFileSync('tar', ['-xzf', storedBy(version, 'nights.tgz'), '-C', job.root]);
    const folder = join(job.root, 'nights');
    const [old] = storedRuns(folder).runs;
    job.shiftClock(hours);
    expect(await job.night('reference --only=drill --backup=a.db')).toBe(0);
    expect(storedRuns(folder).runs).toEqual([expect.objectContaining({ label: old!.label }), old]);
    expect(job.read('nights/summary.md')).toContain('🟩🟩');
  },
  60_000,
);
