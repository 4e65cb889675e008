/** Tests what a search and its triage make of the failures that a deadline cuts short. */
import { plansOfRun } from '../../../reports/verdict/known/storedPlans';
import { pause } from '../../time/wait';
import { restart } from '../format/plan';
import { failureOfCrash } from '../execute/failure';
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

  it('is pending at the deadline', async () => {
    const setting = { earlier: { plans: await plansOfLoss() }, replaysStored: false, runsMax: 1 };
    expect((await job(store, [...restart, read], setting)).verdict).toBe('unknown');
  });
});

it('a failure that the deadline leaves unconfirmed prevents a pass', async () => {
  const store = storeWith([hasLimit, { ...wrong, needsRepeat: true }]);
  expect((await job(store, [read], { runsMax: 1 })).verdict).toBe('unknown');
});

it('a loss that is not compared with an accepted one prevents a pass', async () => {
  const store = storeWith([afterFault, lost]);
  const accepted = await accept(store, [...restart, read]);
  const setting = { accepted, replaysStored: false, runsMax: 1 };
  expect((await job(store, [put, compact, ...restart, read], setting)).verdict).toBe('unknown');
});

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
