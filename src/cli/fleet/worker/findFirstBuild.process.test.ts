/** Tests bisection on fake builds that are shell scripts. */
import { tmpdir } from 'node:os';
import type { Job } from '../job';
import type { Builds } from './builds';
import { findFirstBuild } from './findFirstBuild';

const withJson = (invariant: string): string =>
  `echo '{"violation":{"invariant":"${invariant}"}}'; exit 1`;
const withoutJson = (script: string): string => `[ "$3" = --json ] && exit 64; ${script}`;

const scripts: Readonly<Record<string, string>> = {
  a: withoutJson('exit 0'),
  b: withoutJson('echo "FAIL  logMatching in seed 1"; exit 1'),
  c: withJson('electionSafety'),
  d: withJson('logMatching'),
};

it('bisection parses `replay --json`, or plain text from builds without that flag', async () => {
  const builds = {
    all: Object.keys(scripts),
    programIn: (build: string) => ['/bin/sh', '-c', scripts[build]!, 'crucible'],
  } as unknown as Builds;
  const failure = { promise: 'logMatching', title: '', times: 1, seed: '1', repeat: '', run: 'r' };
  const job: Job = { kind: 'bisect', build: 'd', from: 1, minutes: 1, failure };
  const context = { root: tmpdir(), directory: tmpdir(), signal: new AbortController().signal };
  expect(await findFirstBuild(job, builds, context)).toMatchObject({ since: 'b' });
});
