/** Ends a Jest run with its slowest test files, so that the log of a slow gate names the cause. */
import { relative } from 'node:path';

const FILES_SHOWN_MAX = 15;
/** Quicker files are not worth a line. */
const SHOWN_MS_MIN = 5_000;

export default class FileTimes {
  onRunComplete(_, { testResults }) {
    const lines = testResults
      .map(({ testFilePath, perfStats }) => ({ file: testFilePath, ms: perfStats.runtime }))
      .filter(({ ms }) => ms >= SHOWN_MS_MIN)
      .sort((a, b) => b.ms - a.ms)
      .slice(0, FILES_SHOWN_MAX)
      .map(({ file, ms }) => `${(ms / 1_000).toFixed(0).padStart(5)} s  ${relative('.', file)}\n`);
    if (lines.length > 1) process.stderr.write(`\nThe slowest test files:\n${lines.join('')}`);
  }
}
