/** Tests which control runs a plan gets, and what counts as their result, on a stub store. */
import { findingKinds, findingOf } from '../../../models';
import { op } from '../../../src/history';
import type { Scope } from '../draw/drawPlan';
import { featureNames } from '../draw/features';
import { offeredFlags } from '../format/flags';
import type { Step } from '../format/plan';
import { access } from '../draw/requests';
import { isAccepted, runControls, withControls } from './controls';
import { stubExecutor, type StubDefect } from './testing';

const scope: Scope = {
  features: new Map([1, 3].map((size) => [size, featureNames])),
  flags: offeredFlags({ helpTexts: [], listed: [], fixed: [] }),
  isKubernetes: false,
  isLive: false,
};
const [put, read] = [op.put('a', '1'), op.range('a')];
const kill: Step = { f: 'kill' };

interface Setting {
  readonly failures?: number;
  readonly doubt?: string;
  readonly scope?: Scope;
  readonly signal?: AbortSignal;
}

/** The store fails at a read if `fails` says so. */
function controlsOf(
  steps: readonly Step[],
  fails: (...given: Parameters<StubDefect>) => boolean,
  { failures = 3, doubt, ...options }: Setting = {},
) {
  const defect: StubDefect = (...given) =>
    given[0].f === 'range' && fails(...given) ? 'wrong' : undefined;
  const shows = {
    signature: '',
    title: '',
    symptom: 'rule:wrong',
    phase: 'steps',
    runs: 3,
    failures,
  } as const;
  const { signal } = new AbortController();
  const executor = stubExecutor(defect, {}, doubt);
  return runControls(
    { plan: { cluster: { members: 1 }, steps }, shows },
    { executor, scope, signal, ...options },
  );
}

const userOf = (step: Step): string => ('user' in step ? step.user : 'root');
const afterKill = (_: Step, before: readonly Step[]): boolean => before.includes(kill);

it('a failure that anyone can cause is followed down to a client without a login', async () => {
  expect(await controlsOf([read], () => true)).toEqual({
    onThreeMembers: true,
    allRequests: { writer: true, reader: true, user: true, anonymous: true },
  });
});

it('the last request is also tried alone, with fewer permissions than the whole plan', async () => {
  const controls = await controlsOf([put, read], (step, before) => {
    const isPrepared = before.some((one) => one.f === 'put' && userOf(one) === 'root');
    return isPrepared && userOf(step) !== '' && !before.some(({ f }) => f === 'kill');
  });
  expect(controls).toEqual({
    onThreeMembers: true,
    afterRestart: false,
    allRequests: { writer: false, root: true },
    lastRequest: { root: true, writer: true, reader: true, user: true, anonymous: false },
  });
});

it('a plan that turns authentication off says nothing about senders', async () => {
  const controls = await controlsOf([access({ change: 'disable' }), read], () => true);
  expect(controls.allRequests ?? controls.lastRequest).toBeUndefined();
});

it('a fault is the trigger only if the plan passes without it', async () => {
  const finding = findingOf(findingKinds.stale, { observed: '', trigger: 'fault' });
  const needed = await controlsOf([kill, read], afterKill);
  expect(withControls(finding, needed)).toMatchObject({
    controls: { withoutFaults: false },
    trigger: 'fault',
  });
  expect(withControls(finding, await controlsOf([kill, read], () => true)).trigger).toBe('client');
});

it.each<[string, Setting]>([
  ['has no verdict', { doubt: 'no start' }],
  ['passes for a plan that does not always fail', { failures: 2 }],
  ['is stopped', { signal: AbortSignal.abort() }],
  ['would harm a live cluster', { scope: { ...scope, isLive: true } }],
  ['needs what the target lacks', { scope: { ...scope, features: new Map([[3, []]]) } }],
])('a control that %s gives no result', async (_, setting) => {
  expect((await controlsOf([kill, read], afterKill, setting)).withoutFaults).toBeUndefined();
});

it('a finding is accepted under its signature or an alias', () => {
  const finding = findingOf(findingKinds.stale, { observed: '', aliases: ['old'] });
  const names = ['stale', 'old', 'other'];
  expect(names.map((name) => isAccepted(finding, 'requests', [name]))).toEqual([true, true, false]);
});
