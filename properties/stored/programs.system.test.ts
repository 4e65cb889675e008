/** The programs that passed with an earlier version still pass, unchanged. */
import { readdirSync } from 'node:fs';

import { Project } from '../../chaos/api/testing/project';
import { fileGateSkipReason } from '../../chaos/cluster/targets/fileCalls/fileGate';
import { storedBy, versionsWith } from './testing/versions';

const TIMEOUT_MS = 600_000;
const versions = versionsWith('programs');
/** A sweep is skipped on a machine that cannot intercept file calls. */
const goodStatuses = ['passed', ...(fileGateSkipReason() === undefined ? [] : ['pending'])];

let project: Project;
beforeAll(() => {
  project = new Project();
  // Later programs import the helpers of earlier ones.
  for (const version of versions)
    project.copy(storedBy(version, 'programs'), `${version}/programs`);
});
afterAll(() => project.remove());

const programs = versions.flatMap((version) =>
  readdirSync(storedBy(version, 'programs'))
    .filter((name) => name.endsWith('.test.js'))
    .map((name) => `${version}/programs/${name}`),
);

it.each(programs)(
  '%s passes',
  async (program) => {
    const { results } = project.jest(
      `--testTimeout=${TIMEOUT_MS / 2}`,
      '--runTestsByPath',
      program,
    );
    const tests = Object.values(await results);
    // A program that cannot be loaded has no tests.
    expect(tests).not.toEqual([]);
    expect(tests.filter(({ status }) => !goodStatuses.includes(status))).toEqual([]);
  },
  TIMEOUT_MS,
);
