/** Tests what a search and its triage make of the failures that a deadline cuts short. */
import { plansOfRun } from '../../../reports/storedPlans';
import { pause } from '../../waits/wait';
import { restart } from '../format/plan';
import { failureOfCrash } from '../run/failure';
import type { Runner } from './replay';
import {
  accept,
  afterFault,
  compact,
  hasLimit,
  job,
  lost,
  put,
  read,
  storeWith,
  wrong,
} from './testing';

describe('a panic that has the trigger of an accepted loss', () => {
  const place = { function: 'v3compactor.Run', line: 'a.go:1', reason: 'panic: nil' };
  const panic = failureOfCrash({ process: 'm1', exit: '2', isPanic: true, ...place });
  const store = storeWith([afterFault, panic]);
  const plansOfLoss = async () =>
    plansOfRun({ properties: await accept(storeWith([afterFault, lost]), [...restart, read]) });

  it.each([
    ['etcd:compactor-at-start', false],
    ['etcd:disarming-all', true],
  ])('if %s is accepted, needs experiments: %s', async (name, expected) => {
    const earlier = { plans: await plansOfLoss(), accepted: [name] };
    const { plans } = await job(store, [...restart, read], { earlier, replaysStored: false });
    expect(plans.length > 1).toBe(expected);
  });

  it.each([
    [false, 'unknown'],
    [true, 'fail'],
  ])('at the deadline, if the build is unchanged (%s), gives %s', async (isUnchanged, verdict) => {
    const earlier = { plans: await plansOfLoss(), isUnchanged };
    const setting = { earlier, replaysStored: false, runsMax: 1 };
    expect((await job(store, [...restart, read], setting)).verdict).toBe(verdict);
  });
});

it.each([
  ['a wrong response of a new build', 'unknown', wrong, false],
  ['a wrong response of the accepted build', 'ok', wrong, true],
  ['a loss in the accepted build', 'unknown', lost, true],
])(
  'if the deadline leaves open %s, the verdict is %s',
  async (_, expected, failure, isUnchanged) => {
    const store = storeWith([hasLimit, { ...failure, needsRepeat: true }]);
    expect((await job(store, [read], { runsMax: 1, isUnchanged })).verdict).toBe(expected);
  },
);

it.each([
  ['unknown', false],
  ['ok', true],
])(
  'a loss that is not compared with an accepted one gives %s (unchanged build: %s)',
  async (verdict, isUnchanged) => {
    const store = storeWith([afterFault, lost]);
    const accepted = await accept(store, [...restart, read]);
    const setting = { accepted, isUnchanged, replaysStored: false, runsMax: 1 };
    expect((await job(store, [put, compact, ...restart, read], setting)).verdict).toBe(verdict);
  },
);

it('a pending loss does not pass a night for a milder defect with its symptom', async () => {
  const accepted = await accept(storeWith([afterFault, wrong]), [...restart, read]);
  const store = storeWith([afterFault, { ...wrong, kind: lost.kind, needsRepeat: true }]);
  const setting = { accepted, isUnchanged: true, replaysStored: false, runsMax: 1 };
  expect((await job(store, [put, compact, ...restart, read], setting)).verdict).toBe('unknown');
});

it.each([
  ['rename:member/snap/db', 'ok'],
  ['append:member/snap/db', 'unknown'],
])(
  'a pending loss after a power failure that undid %s gives a night %s',
  async (label, verdict) => {
    const store = storeWith([hasLimit, { ...lost, needsRepeat: true }]);
    const run: Runner['run'] = async (...all) => ({
      ...(await store.run(...all)),
      lost: new Set([label]),
    });
    const earlier = { plans: [], accepted: ['etcd:loss-after-snapshot'], isUnchanged: true };
    expect((await job({ run }, [read], { earlier, runsMax: 1 })).verdict).toBe(verdict);
  },
);

it('an examination that takes all room does not stop the cases that a pass needs', async () => {
  const stop = new AbortController();
  const store = storeWith([hasLimit, wrong]);
  let [readCount, lastCase] = [0, 0];
  const run: Runner['run'] = async (plan, options) => {
    if (plan.steps.some(hasLimit) && readCount++ >= 2) {
      await pause(60_000, stop.signal);
      stop.signal.throwIfAborted();
    }
    return store.run(plan, options);
  };
  await job({ run }, [], {
    cases: 10,
    signal: stop.signal,
    // There is room for the first cases and for one examination, which then never ends.
    hasRoom: (runningCount) => runningCount < (readCount <= 2 ? 2 : 1),
    turn: { mayShrink: () => true, shrinkMsLeft: () => Infinity, isContested: () => false },
    choose: (number) => ({
      plan: { cluster: { members: 1 }, steps: [number <= 2 ? read : put] },
      onResult: () => (lastCase = number) === 10 && stop.abort(),
    }),
  });
  expect(lastCase).toBe(10);
});

it('a machine without free memory runs one case at a time, whatever a pass needs', async () => {
  const store = storeWith();
  let [runningCount, mostAtOnce] = [0, 0];
  const run: Runner['run'] = (plan, options) => {
    mostAtOnce = Math.max(mostAtOnce, ++runningCount);
    return store.run(plan, options).finally(() => runningCount--);
  };
  const turn = { mayShrink: () => true, shrinkMsLeft: () => Infinity, isContested: () => false };
  await job({ run }, [put], { cases: 4, hasRoom: () => false, turn });
  expect(mostAtOnce).toBe(1);
});
