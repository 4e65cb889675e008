/** The options and the result of a crash sweep in a user's test. */
import { types } from 'node:util';

import { diskModels, type DiskModel } from '../../../src/base/disk/crashState';
import { checkOptions, problemWith } from '../../cluster/targets/checkOptions';
import type { Aim } from '../../cluster/faults/fault';
import { callFaults, type CallFault } from '../../cluster/faults/fileCallTrap';
import { visitNamed } from './visit';

export interface SweepOptions {
  /** The members that crash. Several, such as `'all'`, crash at one moment. Default `random`. */
  readonly aim?: Aim;
  /**
   * The faults to inject: `kill`, `power`, `hold` or `error`. Default `['kill']`, or with `disk`,
   * `['power']`.
   */
  readonly faults?: readonly CallFault[];
  /** With `posix`, power failures also leave states that ext4 and XFS cannot. Default `journal`. */
  readonly disk?: DiskModel;
  /**
   * Crashes a `recovery` or a `first-start` instead of `work`, which then runs after each start.
   *
   * Before each `first-start`, all members lose their data.
   */
  readonly activity?: 'first-start' | 'recovery';
  /** Your own check of the data, which runs after each recovery and throws if the data is wrong. */
  readonly check?: () => unknown;
  /** Parts of paths, or patterns, of files that get no fault and lose no change. */
  readonly exclude?: readonly (string | RegExp)[];
  /** How often to test each point; later rounds lose random changes. Default 1. */
  readonly rounds?: number;
  /** The most faults to inject. Default: no limit. */
  readonly visitsMax?: number;
  /** The time after which no further fault begins. Default: 70% of the test's remaining time. */
  readonly limitMs?: number;
  /** How many failures to collect; after each, the store starts again without data. Default 1. */
  readonly failuresMax?: number;
  /** Path of a file that records which faults passed, so that the next run continues from there. */
  readonly resume?: string;
  /** Injects only these faults, in order, as the message of a failure names them. */
  readonly only?: readonly string[];
}

export interface SweepResult {
  /** The crash points that the members came to. */
  readonly points: readonly string[];
  /** The number of faults that were injected. */
  readonly visited: number;
  /** The number of faults that the budget left out of the first round. */
  readonly remaining: number;
  /** The faults whose point did not come again. Nothing is known about those. */
  readonly missed: readonly { readonly point: string; readonly fault: CallFault }[];
  /** What was not tested. */
  readonly warnings: readonly string[];
}

/** Returns a validator for a list whose items must all pass a test. */
function listOf(what: string, isValid: (item: unknown) => boolean) {
  return (value: unknown): string | undefined =>
    Array.isArray(value) && value.every(isValid) ? undefined : `must be a list of ${what}`;
}

export function checkSweepArguments(work: unknown, options: SweepOptions): void {
  if (typeof work !== 'function')
    throw new TypeError('sweepCrashPoints takes a function, as in () => clients.acknowledged(50)');
  checkOptions('sweepCrashPoints', options, {
    // `resolveAim` checks the aim.
    aim: () => undefined,
    faults: 'a list',
    disk: diskModels,
    activity: ['first-start', 'recovery'],
    check: 'a function',
    exclude: listOf(
      'strings or patterns',
      (item) => types.isRegExp(item) || (typeof item === 'string' && item !== ''),
    ),
    rounds: (value) => (value === Infinity ? undefined : problemWith(value, 'a positive integer')),
    visitsMax: 'a positive integer',
    limitMs: 'a positive integer',
    failuresMax: 'a positive integer',
    resume: 'a string',
    only: listOf(
      "names like 'kill:sync:log:write' or 'power@append:log'",
      (item) => visitNamed(String(item)) !== undefined,
    ),
  });
  for (const fault of options.faults ?? [])
    checkOptions('sweepCrashPoints', { fault }, { fault: Object.keys(callFaults) });
  if (options.disk && options.faults?.includes('power') === false)
    throw new TypeError(`sweepCrashPoints: "disk" needs 'power' among the "faults"`);
}
