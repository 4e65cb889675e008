/** Checks that the GitHub workflows run the gate, and that nothing is published without it. */
import { parse } from 'yaml';

import { readPage } from './manual';

interface Workflow {
  readonly on: object;
  readonly jobs: Record<string, { needs?: string | string[]; steps?: { run?: string }[] }>;
}

const workflow = (name: string) => parse(readPage(`.github/workflows/${name}.yml`)) as Workflow;
const commandsOf = (name: string, job: string): readonly string[] =>
  workflow(name).jobs[job]!.steps!.flatMap(({ run }) => run ?? []);

const CHECK_OUT_EVIDENCE = '.ci/outsideEvidence "$RUNNER_TEMP/evidence" >> "$GITHUB_ENV"';

it("the gate workflow runs every step of the gate, with other projects' test data", () => {
  expect(commandsOf('gate', 'run')).toEqual([CHECK_OUT_EVIDENCE, '.ci/run ${{ inputs.flags }}']);
});

it("each night runs the tests with other projects' test data", () => {
  expect(commandsOf('nightly', 'tests')).toContain(CHECK_OUT_EVIDENCE);
});

it('each night tests kine, and runs the commands of the analyses', () => {
  expect(commandsOf('nightly', 'kine').join()).toContain('verify cluster:kine-sqlite');
  expect(commandsOf('nightly', 'findings').join()).toContain('jest src/testing/findings');
});

it('each night runs all mutants of the simulator', () => {
  expect(commandsOf('nightly', 'mutants')).toEqual(['npm ci && node dist/src/cli/main.js mutants']);
});

it.each([
  ['change', {}],
  ['nightly', { with: { flags: '--all' } }],
  ['release', { with: { flags: '--all' } }],
])('the workflow %s calls the gate', (name, inputs) => {
  expect(workflow(name).jobs['gate']).toEqual({ uses: './.github/workflows/gate.yml', ...inputs });
});

it('pull requests and pushes to main are checked', () => {
  expect(workflow('change').on).toEqual({ pull_request: null, push: { branches: ['main'] } });
});

it('every job that publishes waits for the gate', () => {
  const { jobs } = workflow('release');
  const isGated = (name: string): boolean =>
    name === 'gate' || [jobs[name]!.needs ?? []].flat().some(isGated);
  expect(Object.keys(jobs).filter((name) => !isGated(name))).toEqual(['manifest']);
});

it("a change runs the README's commands on the oldest supported Node.js", () => {
  const ofReadme = ['npm ci && npm run verify', 'npm test', 'npm run test:chaos'];
  expect(commandsOf('change', 'readme')).toEqual(expect.arrayContaining(ofReadme));
  for (const command of ofReadme) expect(readPage('README.md')).toContain(`\n${command} `);
  const { engines } = JSON.parse(readPage('package.json')) as { engines: { node: string } };
  expect(readPage('.github/workflows/change.yml')).toContain(`'${engines.node.slice(2)}.0'`);
});
