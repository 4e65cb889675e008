/**
 * `raft-crucible/matcher`: the linearizability matcher for Jest and Vitest.
 *
 * ```ts
 * import { linearizabilityMatchers } from 'raft-crucible/matcher';
 * expect.extend(linearizabilityMatchers);
 * ```
 *
 * A search that would fill the heap or exceeds the limits in the options is inconclusive: it fails
 * the assertion without crashing the test run.
 */

import { matchersWith } from '../models';
import { processDefaults } from './threads/processDefaults';

/**
 * Adds `toBeLinearizable(model, options?)` when passed to `expect.extend`. An inconclusive check
 * fails both the assertion and its negation.
 */
export const linearizabilityMatchers: ReturnType<typeof matchersWith> =
  matchersWith(processDefaults);

export type { LinearizabilityMatchers } from '../models';
