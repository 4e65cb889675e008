/** Health probes must report a member as healthy exactly when it can serve, in every state. */
import fc from 'fast-check';
import { checkHealth, probes, runChecks } from '../../src/reference/server/metrics/health';
import type { Backend } from '../../src/reference/server/services';
import { assertTrue, assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';
import { settlePromises } from '../checks/settle';

const claim = {
  check: 'health',
  sentence: 'A member reports itself as healthy exactly when it can serve the probed requests.',
};
const RUNS = 40;

const inputs = fc.record({
  alarms: fc.subarray(['NOSPACE', 'CORRUPT'] as const),
  excluded: fc.subarray(['NOSPACE', 'CORRUPT', 'linearizable_read', 'data_corruption'] as const),
  hasLeader: fc.boolean(),
  isLearner: fc.boolean(),
  /** Two flags: whether the local state is readable, and whether a quorum confirms a read index. */
  reads: fc.tuple(fc.boolean(), fc.boolean()),
  serializable: fc.boolean(),
});

type Input = ValueOf<typeof inputs>;

export const checkHealthAnswers = propertyCheck(claim, inputs, run, RUNS);

function run({ alarms, excluded, hasLeader, isLearner, reads, serializable }: Input): void {
  const [canReadLocally, hasQuorum] = reads;
  const canReadLatest = canReadLocally && hasQuorum;
  const respond = (succeeds: boolean): Promise<void> =>
    succeeds ? Promise.resolve() : Promise.reject(new Error('no'));
  const backend = {
    hasLeader,
    isLearner,
    alarmNames: () => alarms,
    linearizableRead: () => respond(hasQuorum),
    view: { range: () => respond(canReadLocally) },
  };
  const source = backend as unknown as Backend;
  const exclude = new Set<string>(excluded);
  const hasNoAlarm = alarms.every((alarm) => exclude.has(alarm));
  const serves = serializable ? canReadLocally : hasLeader && canReadLatest;
  const { health } = resolveNow(checkHealth(source, { exclude, serializable }));
  assertSame('the health', health, String(hasNoAlarm && serves));
  const states = {
    data_corruption: !alarms.includes('CORRUPT'),
    serializable_read: canReadLocally,
    linearizable_read: canReadLatest,
    non_learner: !isLearner,
  };
  for (const names of Object.values(probes)) {
    const results = resolveNow(runChecks(source, names, exclude));
    const expected = names.map((name) => [name, exclude.has(name) || states[name]]);
    const actual = results.map(({ name, ok }) => [name, ok]);
    assertSame('the probe result', actual, expected);
  }
}

function resolveNow<T>(promise: Promise<T>): T {
  let result: { readonly value: T } | undefined;
  void promise.then((value) => (result = { value }));
  settlePromises();
  assertTrue(result !== undefined, 'the promise did not resolve');
  return result.value;
}
