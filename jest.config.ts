/** @jest-config-loader esbuild-register */
import { availableParallelism } from 'node:os';

import type { Config } from 'jest';

const ignored = ['/node_modules/', '/dist/', '/reports/runs/', '<rootDir>/docs/'];

const shared = {
  testEnvironment: '<rootDir>/properties/setup/environment.mjs',
  // ts-jest transpiles files one at a time; `npm run typecheck` checks the types.
  transform: {
    '^.+\\.ts$': [
      '<rootDir>/properties/setup/transformer.mjs',
      { transpilation: true, diagnostics: false },
    ],
    '/node_modules/commander/.+\\.js$': '<rootDir>/properties/setup/commonJs.mjs',
  },
  transformIgnorePatterns: ['/node_modules/(?!commander/)'],
  setupFiles: ['<rootDir>/properties/setup/seeds.ts'],
  setupFilesAfterEnv: ['<rootDir>/properties/setup/equality.ts'],
  testPathIgnorePatterns: ignored,
  modulePathIgnorePatterns: ['<rootDir>/dist/', '<rootDir>/reports/runs/'],
} satisfies Config;

const PURE_ENVIRONMENT = '<rootDir>/properties/setup/pureEnvironment.mjs';

/** `npm test`: every test file whose name has no other tier. CONTRIBUTING.md defines the tiers. */
const pure = {
  ...shared,
  displayName: 'pure',
  testEnvironment: PURE_ENVIRONMENT,
  testMatch: ['**/*.{test,property}.ts', '!**/*.{long,process,system}.{test,property}.ts'],
};

function tier(name: string) {
  return { ...shared, displayName: name, testMatch: [`**/*.${name}.{test,property}.ts`] };
}

/** `npm run test:slow`: the other tiers. */
const slow = [
  { ...tier('long'), testEnvironment: PURE_ENVIRONMENT },
  tier('process'),
  tier('system'),
];

/** `npm run chaos`: long runs on real clusters, each of which needs the machine for itself. */
const chaos = { ...shared, displayName: 'chaos', testMatch: ['<rootDir>/chaos/*/**/*.chaos.ts'] };

/** `npm run test:chaos`: the kill, lag and memory tests, in containers if Docker is available. */
const coreChaos = {
  ...shared,
  displayName: 'core',
  testMatch: ['<rootDir>/chaos/*.chaos.ts'],
  globalSetup: '<rootDir>/chaos/testing/chooseRuntime.ts',
};

const config: Config = {
  // `npx jest PATH` must not start half an hour of chaos tests, so they run only when selected.
  projects: [
    pure,
    ...slow,
    coreChaos,
    ...(process.argv.includes('--selectProjects') ? [chaos] : []),
  ],
  globalSetup: '<rootDir>/properties/setup/precompile.mjs',
  testSequencer: '<rootDir>/properties/setup/longestTiersFirst.mjs',
  reporters: [
    'default',
    '<rootDir>/properties/setup/fileTimes.mjs',
    '<rootDir>/properties/setup/notTested.mjs',
    '<rootDir>/properties/setup/failedTests.mjs',
  ],
  // Far longer than the slowest test needs, even on a busy machine, so only a hang reaches it.
  testTimeout: 180_000,
  // Jest's default leaves one core idle, which is half of a small machine.
  // System tests wait for elections and timeouts, so they need two more workers to fill the cores.
  maxWorkers: availableParallelism() + (process.argv.includes('system') ? 2 : 0),
};

export default config;
