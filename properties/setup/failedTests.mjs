/**
 * Appends the failed tests to the file in FAILED_TESTS. The gate ends with that list, because a CI
 * service may keep only the end of a long log.
 */
import { appendFileSync } from 'node:fs';
import { relative } from 'node:path';

const LINES_PER_FAILURE = 8;

export default class FailedTests {
  constructor() {
    this.file = process.env.FAILED_TESTS;
    // Some tests run Jest themselves, and expect that run to fail.
    delete process.env.FAILED_TESTS;
  }

  onTestResult(_, { testFilePath, failureMessage }) {
    if (this.file === undefined || !failureMessage) return;
    const lines = failureMessage
      .split(/^(?=.*●)/m)
      .flatMap((failure) => failure.split('\n').filter(Boolean).slice(0, LINES_PER_FAILURE));
    appendFileSync(this.file, [relative('.', testFilePath), ...lines, ''].join('\n'));
  }
}
