import { quickSteps } from '../../chaos/verify/quick';
import { scenarioNames, selectionOf, testNames, verifyNames } from './testNames';

describe('--only', () => {
  it.each([
    ['api,explore', { parts: ['api', 'explore'] }],
    ['txn,kv', { parts: ['workloads'], workloads: ['txn', 'kv'] }],
    [
      'requests,stored-leases',
      { parts: ['requests', 'situations'], situations: ['stored-leases'] },
    ],
    ['kill,explore', { scenarios: ['kill', 'explore'] }],
  ])('selects the tests %s', (names, selection) => {
    expect(selectionOf({ only: names.split(',') })).toEqual(selection);
  });

  it('selects the steps of --quick, or else the short form of scenarios', () => {
    expect(selectionOf({ quick: true, only: ['kill', 'api'] })).toEqual({ steps: ['kill', 'api'] });
    expect(selectionOf({ quick: true, only: ['kill', 'disk'] })).toEqual({
      scenarios: ['kill', 'disk'],
    });
  });

  it('keeps the meaning of --workload and --situation, which only limit their part', () => {
    expect(selectionOf({ workload: ['kv'] })).toEqual({ workloads: ['kv'] });
    expect(selectionOf({ only: ['situations'], situation: ['stored-leases'] })).toEqual({
      parts: ['situations'],
      situations: ['stored-leases'],
    });
  });

  it('rejects a part beside one of its tests, rather than run less than was named', () => {
    expect(() => selectionOf({ only: ['workloads', 'txn'] })).toThrow('either all workloads');
  });

  it('knows every step, and has one meaning for each name', () => {
    expect(testNames).toEqual(expect.arrayContaining(quickSteps));
    const names = [...verifyNames, ...scenarioNames];
    // The part and the scenario of this name run the same test.
    expect(names.filter((name, i) => names.indexOf(name) !== i)).toEqual(['explore']);
  });
});
