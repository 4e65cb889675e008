/** Adds a run to a folder of runs. */
import { dirname, resolve } from 'node:path';

import type { RunReport } from '../result/runReport';
import { updateLatestLink } from '../result/runs';
import { writeReports } from '../write/writeReports';
import { writeNights } from './writeNights';

/** Writes the report files, and updates `latest` and the index page in the parent directory. */
export function writeAmongRuns(run: RunReport, directory: string): void {
  writeReports(run, directory);
  updateLatestLink(directory);
  writeNights(dirname(resolve(directory)));
}
