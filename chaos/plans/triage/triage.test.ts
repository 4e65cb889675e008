/** Tests each rule of the triage with a good and a bad case, on a stub of the store. */
import { findingKinds } from '../../../models';
import { changeSections } from '../../../reports/result/changeText';
import { op } from '../../../src/history';
import { create } from '../../../src/etcd/kubernetes/requests';
import { requestsFinding } from '../../suites/searches/requests/findings';
import { hasFault, restart, type Plan, type Step } from '../format/plan';
import { parsePlan } from '../format/planFile';
import { without } from '../format/shapes';
import { failureOfCrash } from '../execute/failure';
import { findingOfDefect } from '../search/results';
import { stubExecutor } from '../search/testing';
import type { Defect } from './defects';
import { observe, type Runner } from './replay';
import {
  type Planted,
  accept,
  afterCompaction,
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

describe('a failure after an accepted loss that needs a fault', () => {
  const old: Planted = [afterFault, lost];
  const acceptedLoss = () => accept(storeWith(old), [...restart, read]);

  it.each<[string, readonly Step[]]>([
    ['with the fault on a request', [{ ...put, fault: { f: 'kill' } }, read]],
    ['with the read in a transaction', [...restart, op.txn({ success: [read] })]],
    ['with a streamed read', [...restart, { ...read, f: 'rangeStream' }]],
    ['among other steps', [put, compact, ...restart, put, read]],
  ])('is that loss %s', async (_, steps) => {
    const { verdict, results, replays } = await job(storeWith(old), steps, {
      accepted: await acceptedLoss(),
    });
    expect(verdict).toBe('ok');
    const [{ items }] = changeSections({ replays, properties: results }) as [never];
    expect(items).toEqual([{ text: expect.stringContaining('absorbed 1 failure') as string }]);
  });

  it('is new if it remains without the fault, although its plan has one', async () => {
    const both = storeWith(old, [afterCompaction, lost]);
    const steps = [compact, ...restart, read];
    expect((await job(both, steps, { accepted: await acceptedLoss() })).verdict).toBe('fail');
  });

  it.each([1, 2, 3, 5, 8, 13])('never passes if it is new, with time for %i runs', async (runs) => {
    const both = storeWith(old, [afterCompaction, lost]);
    const setting = { accepted: await acceptedLoss(), runsMax: runs, isGiven: true };
    expect((await job(both, [compact, read], setting)).verdict).toBe('fail');
    expect((await job(both, [compact, ...restart, read], setting)).verdict).not.toBe('ok');
  });
});

describe.each([
  ['a put', put, false],
  ['a write of Kubernetes', create('a', '1'), true],
])('a loss of %s, and one of the writes of other clients,', (_, write, keepsRequests) => {
  const isWrite = (step: Step) => step.f === 'put' || step.f === 'txn';
  const ofWrite: Planted = [
    (step, before) => step.f === 'kill' && before.some(isWrite),
    { ...lost, step: undefined },
  ];
  const ofLoad: Planted = [(step) => 'isUnderLoad' in step, { ...lost, step: undefined }];
  const written: readonly Step[] = [write, { f: 'kill' }];
  const loaded: readonly Step[] = [{ f: 'kill', isUnderLoad: true }];
  const both = storeWith(ofWrite, ofLoad);
  const verdictOf = async (old: Runner, first: readonly Step[], second: readonly Step[]) => {
    const accepted = await accept(old, first, { keepsRequests });
    return (await job(both, second, { accepted, keepsRequests })).verdict;
  };

  it('are one defect, whichever was accepted', async () => {
    expect(await verdictOf(both, written, loaded)).toBe('ok');
    expect(await verdictOf(both, loaded, written)).toBe('ok');
  });

  it('are two if the accepted one needed the load', async () => {
    expect(await verdictOf(storeWith(ofLoad), loaded, written)).toBe('fail');
  });
});

it("a failure in the runner's own request is one defect, whichever step led to it", async () => {
  const request = { f: 'leaseGrant', value: { lease: '1', ttlSeconds: 600 } } as const;
  const namesLease = (step: Step) => JSON.stringify(step).includes('"lease"');
  const store = storeWith([namesLease, { ...wrong, step: undefined, request }]);
  const accepted = await accept(store, [put, op.put('a', '1', { lease: '1' })]);
  expect(parsePlan(accepted[0]!.finding!.plan!).plan.steps).toEqual([request]);
  const renewal = { f: 'leaseKeepAlive', value: { lease: '1' } } as const;
  expect((await job(store, [renewal], { accepted })).verdict).toBe('ok');
});

it('a later plan that fails again is reported, although an earlier one never did', async () => {
  let count = 0;
  const store = storeWith([() => count++ === 0, lost], [hasLimit, lost]);
  const choose = (number: number) => ({
    plan: { cluster: { members: 1 }, steps: [number === 1 ? put : read] },
  });
  const { results } = await job(store, [], { choose, cases: 2 });
  expect(results.at(-1)!.finding!.counts).toMatchObject({ reproduced: 3 });
});

it.each([
  ['a milder', lost, wrong, 'ok'],
  ['a worse', wrong, lost, 'fail'],
])('%s symptom with the accepted trigger gives %#', async (_, first, second, verdict) => {
  const old: Planted = [afterFault, first];
  const withPut: Planted = [
    (step, before) => afterFault(step, before) && before.includes(put),
    second,
  ];
  const accepted = await accept(storeWith(old), [...restart, read]);
  const run = await job(storeWith(withPut, old), [put, ...restart, read], { accepted });
  expect(run.verdict).toBe(verdict);
});

it.each([
  ['main.read', 'nil', 11, 'ok'],
  ['main.apply', 'nil', 10, 'fail'],
  ['main.read', 'no bucket', 10, 'fail'],
])('after a nil in main.read, a panic in %s with %s at line %i gives %s', async (...given) => {
  const panic = (name: string, message: string, line: number): Planted => {
    const place = { function: name, line: `a.go:${line}`, reason: `panic: ${message}` };
    return [afterFault, failureOfCrash({ process: 'm1', exit: '2', isPanic: true, ...place })];
  };
  const [name, message, line, verdict] = given;
  const accepted = await accept(storeWith(panic('main.read', 'nil', 10)), [...restart, read]);
  // The case itself is harmless, so only the stored plan can show the panic.
  const run = await job(storeWith(panic(name, message, line)), [put], { accepted });
  expect(run.verdict).toBe(verdict);
});

it('requests and explore both name two wrong fields of one response differently', () => {
  const defectWith = (symptom: string) =>
    ({
      plan: { cluster: { members: 1 }, steps: [put, read] },
      failure: { ...wrong, symptom, step: read, actual: '', expected: '' },
      used: new Set(),
      replays: { runs: 3, failures: 3 },
    }) as unknown as Defect;
  const [count, more] = [defectWith('wrong-count:range'), defectWith('wrong-more:range')];
  for (const findingOf of [requestsFinding, findingOfDefect])
    expect(findingOf(count).signature).not.toBe(findingOf(more).signature);
  expect(requestsFinding(more).formerSignature).toBe('wrong-response:range-with-limit');
});

it('a bare exit is named by its trigger, since its plan is not stored', async () => {
  const exit = failureOfCrash({ process: 'm1', exit: 'exit code 2', isPanic: false });
  const store = storeWith([({ f }) => f === 'compact', exit], [hasLimit, exit]);
  const findingOf = async (...steps: Step[]) => (await accept(store, steps))[0]!.finding!;
  const { signature, formerSignature } = await findingOf(read);
  expect(formerSignature).toBe('crash:explore:exit-code-2');
  expect((await findingOf(put, put, read)).signature).toBe(signature);
  expect((await findingOf(put, compact)).signature).not.toBe(signature);
});

it('an accepted bare exit that never recurred does not excuse one that does', async () => {
  const exit = failureOfCrash({ process: 'm1', exit: '11', reason: 'SIGSEGV', isPanic: false });
  let count = 0;
  const [once] = await accept(storeWith([() => count++ === 0, exit]), [{ f: 'defragment' }]);
  const accepted = [{ ...once!, finding: without(once!.finding!, 'plan') }];
  expect((await job(storeWith([hasLimit, exit]), [read], { accepted })).verdict).toBe('fail');
});

it('a failure that only a control run of a known defect shows is examined', async () => {
  const old: Planted = [afterFault, lost];
  const store = storeWith(old, [afterCompaction, wrong]);
  const plan = { cluster: { members: 1 }, steps: [compact, read] };
  const { verdict } = await job(store, [put], {
    accepted: await accept(storeWith(old), [...restart, read]),
    measure: (_, onOther) => observe(store, plan, { onOther }).then(() => ({})),
  });
  expect(verdict).toBe('fail');
});

describe('an unfinished finding', () => {
  const store = storeWith([afterFault, lost]);
  const steps = [...Array.from({ length: 12 }, (_, i) => op.put(`k${i}`, '1')), ...restart, read];

  it('excuses its own plan, but no other one with its symptom', async () => {
    const setting = { accepted: await accept(store, steps, { runsMax: 1 }), isGiven: true };
    expect((await job(store, steps, setting)).verdict).toBe('ok');
    expect((await job(storeWith([hasLimit, lost]), [read], setting)).verdict).toBe('fail');
  });

  it.each([0, 1, 2, 300])('keeps its trigger, with a budget of %i runs', async (members) => {
    const [result] = await accept(store, [...restart, read]);
    const plan = JSON.stringify({ ...JSON.parse(result!.finding!.plan!), isUnfinished: true });
    const accepted = [{ ...result!, finding: { ...result!.finding!, plan } }];
    const setting = { accepted, budget: () => ({ members }) };
    const worse = storeWith([hasLimit, lost]);
    expect((await job(store, [...restart, read], setting)).verdict).toBe('ok');
    expect((await job(worse, [read], setting)).verdict).toBe('fail');
    for (let runsMax = 1; runsMax < 12; runsMax++) {
      const { verdict, plans } = await job(worse, [read], { ...setting, runsMax });
      const isNew = ({ steps: ran }: Plan) => ran.some(hasLimit) && !ran.some(hasFault);
      expect(verdict === 'ok' && plans.slice(0, runsMax).some(isNew)).toBe(false);
    }
  });

  it('is not measured beyond its budget while no failure could be a form of it', async () => {
    const accepted = await accept(store, steps, { runsMax: 1 });
    const both = storeWith([afterFault, lost], [({ f }) => f === 'compact', wrong]);
    const { verdict, plans } = await job(both, [compact], {
      accepted,
      budget: () => ({ members: 0 }),
    });
    expect(verdict).toBe('fail');
    expect(plans.filter((plan) => plan.steps.length > 1)).toHaveLength(2);
  });

  it('is shrunk to its end by runs that each have time for only two attempts', async () => {
    let accepted = await accept(store, steps, { runsMax: 1 });
    const planOf = () => parsePlan(accepted[0]!.finding!.plan!).plan;
    for (let night = 0; night < 40 && planOf().isUnfinished; night++)
      accepted = await accept(store, [], { accepted, runsMax: 4 });
    expect(planOf()).toEqual({ cluster: { members: 1 }, steps: [{ f: 'kill' }, read] });
  });
});

it.each([
  [10, 'ok'],
  [1, 'fail'],
])('an accepted race that now fails in one run of %i gives %s', async (period, verdict) => {
  const everyNth = (n: number): Runner => {
    let count = 0;
    return storeWith([(step) => hasLimit(step) && count++ % n === 0, lost]);
  };
  const [result] = await accept(storeWith([hasLimit, lost]), [read]);
  const plan = result!.finding!.plan!.replace('"runs":3,"failures":3', '"runs":10,"failures":1');
  const accepted = [{ ...result!, finding: { ...result!.finding!, plan } }];
  expect((await job(everyNth(period), [put], { accepted })).verdict).toBe(verdict);
});

describe('a timeout', () => {
  const timeout = { kind: findingKinds.hang, symptom: 'no-reads', isTimeout: true } as const;
  const hanging = storeWith([hasLimit, timeout]);

  it('is a finding if it recurs alone, and an idle cluster responds', async () => {
    expect((await job(hanging, [read])).verdict).toBe('fail');
  });

  it('is none if it shows only beside our other cases', async () => {
    let runningCount = 0;
    const run: Runner['run'] = async (plan, options) => {
      runningCount += 1;
      for (let turn = 0; turn < 20; turn++) await Promise.resolve();
      const isBusy = runningCount-- > 1;
      return (isBusy ? hanging : storeWith()).run(plan, options);
    };
    const setting = { cases: 30, hasRoom: (count: number) => count < 4 };
    const { results, plans } = await job({ run }, [read], setting);
    expect(plans.length).toBeGreaterThan(12);
    expect(results.map(({ verdict }) => verdict)).not.toContain('fail');
  });

  it('does not hide a loss that shows in only one of its reruns', async () => {
    const stores = [hanging, storeWith([hasLimit, lost])];
    const run: Runner['run'] = (plan, options) =>
      (stores.shift() ?? storeWith()).run(plan, options);
    expect((await job({ run }, [read])).verdict).toBe('fail');
  });

  it('is a finding if only the experiment with an accepted defect meets it', async () => {
    const old: Planted = [afterFault, lost];
    const accepted = await accept(storeWith(old), [...restart, read]);
    const hangs: Planted[0] = (...at) => afterCompaction(...at) && !afterFault(...at);
    const both = storeWith(old, [hangs, timeout]);
    expect((await job(both, [compact, ...restart, read], { accepted })).verdict).toBe('fail');
  });

  it('does not bring back a fixed defect, which would excuse a new one', async () => {
    const accepted = await accept(hanging, [read]);
    const stores = [hanging];
    const run: Runner['run'] = (plan, options) =>
      (stores.shift() ?? storeWith([afterCompaction, wrong])).run(plan, options);
    expect((await job({ run }, [compact, read], { accepted })).verdict).toBe('fail');
  });

  it('is pending if an idle cluster does not respond either', async () => {
    const silent = stubExecutor(() => undefined, {}, 'no start');
    const run: Runner['run'] = (plan, options) =>
      (plan.steps.length === 0 ? silent : hanging).run(plan, options);
    expect((await job({ run }, [read])).verdict).toBe('unknown');
  });
});

it('an exit long after the steps of an accepted one needs a full experiment', async () => {
  const exit = {
    ...failureOfCrash({ process: 'm1', exit: 'SIGSEGV', reason: 'SIGSEGV' }),
    step: undefined,
  };
  const isCompaction = ({ f }: Step) => f === 'compact';
  const old: Planted = [(step, before) => hasLimit(step) && before.length === 0, exit];
  const accepted = await accept(storeWith([hasLimit, exit]), [read]);
  let count = 0;
  const race: Planted = [(step) => isCompaction(step) && count++ % 3 === 0, exit];
  expect((await job(storeWith(old, race), [put, read, compact], { accepted })).verdict).toBe(
    'fail',
  );
});

it('a revision that goes back repeats an accepted loss, whichever request raised it', async () => {
  const afterWrite = (name: string) => (step: Step, before: readonly Step[]) =>
    hasFault(step) && before.some(({ f }) => f === name);
  const back = { kind: findingKinds.revisionsBack, symptom: 'rule:revisions' } as const;
  const store = storeWith([afterWrite('put'), lost], [afterWrite('compact'), back]);
  const accepted = await accept(store, [put, ...restart]);
  expect((await job(store, [compact, ...restart], { accepted })).verdict).toBe('ok');
});
