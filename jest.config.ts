/** @jest-config-loader esbuild-register */
import { availableParallelism } from 'node:os';

import type { Config } from 'jest';

import { slowTests } from './properties/setup/slowTests';

const ignored = ['/node_modules/', '/dist/', '/reports/runs/', '<rootDir>/docs/'];
const slowFiles = Object.keys(slowTests).map((path) => `<rootDir>/${path}`);

const shared = {
  testEnvironment: 'node',
  // One file at a time, without its types: `npm run typecheck` checks those.
  transform: { '^.+\\.ts$': ['ts-jest', { transpilation: true, diagnostics: false }] },
  // Jest runs tests in a context of their own, where each look at a global object costs a call into
  // the engine: what computes much takes ten times as long as outside. As parameters of each module
  // these cost nothing. What fake timers replace (`Date`, `setTimeout`) must not be among them, nor
  // what a package declares itself, as readable-stream does with `Buffer`.
  sandboxInjectedGlobals: [
    'Array',
    'ArrayBuffer',
    'BigInt',
    'DataView',
    'Float64Array',
    'Int32Array',
    'JSON',
    'Map',
    'Math',
    'Object',
    'Set',
    'Uint32Array',
    'WeakMap',
  ],
  setupFiles: ['<rootDir>/properties/setup/seeds.ts'],
  testPathIgnorePatterns: ignored,
  modulePathIgnorePatterns: ['<rootDir>/dist/', '<rootDir>/reports/runs/'],
} satisfies Config;

/** `npm test` */
const quick = {
  ...shared,
  displayName: 'quick',
  testMatch: ['**/*.test.ts', '**/*.property.ts'],
  testPathIgnorePatterns: [...ignored, ...slowFiles.map((file) => `${file}$`)],
};

/** `npm run test:slow` */
const slow = { ...shared, displayName: 'slow', testMatch: slowFiles };

/** `npm run chaos`: long runs on real clusters, each of which needs the machine for itself. */
const chaos = { ...shared, displayName: 'chaos', testMatch: ['<rootDir>/chaos/*/**/*.chaos.ts'] };

/** `npm run test:chaos`: the kill, lag and memory tests, in containers where Docker is available. */
const core = {
  ...shared,
  displayName: 'core',
  testMatch: ['<rootDir>/chaos/*.chaos.ts'],
  globalSetup: '<rootDir>/chaos/testing/chooseRuntime.ts',
};

const config: Config = {
  // `npx jest PATH` must not start half an hour of chaos: that project runs by name only.
  projects: [quick, slow, core, ...(process.argv.includes('--selectProjects') ? [chaos] : [])],
  reporters: ['default', '<rootDir>/properties/setup/notTested.mjs'],
  // Many times what the slowest property takes: a machine may be shared, and a hang still ends.
  testTimeout: 180_000,
  // Tests of real processes wait for them much of the time.
  maxWorkers: availableParallelism() + 1,
};

export default config;
