/** Tests to which builds a listed defect applies: by their version, and by its plans. */
import { savedSituations } from '../../chaos/suites/harness/savedPlans';
import { findingKinds, findingOf } from '../../models';
import type { Replay } from '../result/changes';
import { decide } from '../verdict/decide';
import { updateKnown } from '../verdict/known/knownUpdate';
import { nightlyFindings } from '../nights/findings';
import { nightsOf } from '../nights/nights';
import type { PropertyResult, RunReport, Verdict } from '../result/runReport';
import { diagnose } from '../verdict/diagnose';
import { renderDiagnosis } from '../write/screen';
import { defectsListedFor, listedDefectOf, savedPlansOf } from './listedDefects';
import { legacyFailure, reportWith } from '../verdict/testing';
import { upstreamIssues } from './upstreamIssues';

const TODAY = '2026-12-31';
const ISSUE = 'etcd-io/etcd#21845';
const etcd = (version: string) => ({ name: 'etcd', how: '', version, memberCount: 3 });
const findingWith = (details: object) =>
  findingOf(findingKinds.stale, { observed: 'x', signature: 'own', ...details });
const wrongRole = findingWith({ traits: ['response of roleGet', 'grantPermission'] });
const failure = legacyFailure('explore/generated-cases', 'x', { finding: wrongRole });

describe('a listed defect', () => {
  const noHeader = findingWith({ traits: ['field Maintenance.header'] });
  const keptAlarms = findingWith({ marks: ['kept-alarms'] });

  it.each(['3.7.6', '3.8.0-alpha.0', '3.8.0', '3.10.1+git'])('applies to etcd %s', (version) => {
    expect(defectsListedFor(etcd(version))).toEqual(defectsListedFor(etcd('3.7.5')));
    expect(listedDefectOf('generated-cases', wrongRole, etcd(version))).toBe(ISSUE);
  });

  it.each([
    [etcd('3.7.6'), 'etcd-io/etcd#22327', noHeader],
    [etcd('3.8.0-alpha.0'), undefined, noHeader],
    [etcd('3.5.0-rc.1'), 'etcd:disarming-all', keptAlarms],
    [etcd('3.4.23'), undefined, keptAlarms],
    [{ ...etcd('3.7.5'), name: 'endpoints' }, undefined, keptAlarms],
    [etcd('3.7.5'), undefined, findingWith({ traits: ['damaged data'] })],
  ])('is the certain match of a failure on %j: %s', (store, id, finding) => {
    expect(listedDefectOf('generated-cases', finding, store)).toBe(id);
  });

  it.each([
    ['etcd:defragmentation-beside-backup', ['blocked by snapshot', 'blocked beside defragment']],
    [undefined, ['blocked by watch', 'blocked beside defragment']],
    [undefined, ['blocked by snapshot', 'blocked beside compact']],
    [undefined, []],
  ])('is %s for a hang with the traits %j', (id, traits) => {
    const hang = findingWith({ traits: [...traits, 'silent snapshot', 'beside defragment'] });
    expect(listedDefectOf('generated-cases', hang, etcd('3.7.5'))).toBe(id);
  });

  it('gives its name to a crash that it explains, but only on a release that has it', () => {
    const crash = { process: 'm1', exit: '2', isPanic: true, function: 'a.UpdateAttributes' };
    const finding = findingWith({
      crash,
      trigger: 'fault',
      traits: ['lost rename:member/snap/db'],
    });
    const textOn = (version: string): string => {
      const report = { ...reportWith({ ...failure, finding }), target: etcd(version) };
      return renderDiagnosis(report, { colours: false, columns: 200 });
    };
    expect(textOn('3.7.5')).toMatch(/^1 .* \(etcd:loss-after-snapshot\)\n/);
    expect(textOn('3.7.5')).toMatch(
      /^ +defect +etcd:loss-after-snapshot: A member silently lacks/m,
    );
    expect(textOn('3.4.23')).not.toContain('loss-after-snapshot');
  });

  it('leaves an unreported crash its signature and its label as a vulnerability', () => {
    const crash = { process: 'm1', exit: '2', isPanic: true, function: 'v3compactor.Run' };
    const finding = findingWith({ crash });
    const run = { properties: [{ ...failure, finding }], target: etcd('3.8.0') };
    expect(listedDefectOf('generated-cases', finding, run.target)).toBe('etcd:compactor-at-start');
    expect(diagnose(run)).toMatchObject([
      { signature: 'own', upstream: undefined, vulnerability: expect.anything() as object },
    ]);
  });

  it('names only saved plans that exist, and none for a race', () => {
    const names = upstreamIssues.flatMap(({ id }) => savedPlansOf(id));
    expect(savedSituations.map(({ name }) => name)).toEqual(expect.arrayContaining(names));
    expect(savedPlansOf(ISSUE)).toEqual(['permissions-that-change']);
    expect(['etcd-io/etcd#17780', 'lost'].flatMap(savedPlansOf)).toEqual([]);
  });
});

describe('a defect whose plans pass', () => {
  const saved = (verdict: Verdict, fields = {}): PropertyResult => {
    const id = 'situations/permissions-that-change';
    return { id, title: id, verdict, evidence: {}, ...fields };
  };
  const replay = (outcome: Replay['outcome'], fields = {}): Replay => {
    const tally = { runs: 5, failures: 0 };
    return { names: [ISSUE], signature: 'stored', title: '', outcome, tally, ...fields };
  };
  const runWith = (results: PropertyResult[], replays: Replay[] = []): RunReport => ({
    ...reportWith(...results),
    replays,
  });

  it.each([
    ['no plan ran', true, [], []],
    ['its saved plan passed', false, [saved('ok')], []],
    ['its saved plan passed without proof', true, [saved('ok', { reason: 'no proof' })], []],
    ['its saved plan was inconclusive', true, [saved('unknown')], []],
    ['its saved plan passed on another target', true, [saved('ok', { target: 'etcd 3.8' })], []],
    ['its stored plan is fixed', false, [], [replay('fixed')]],
    ['only one stored plan is fixed', true, [], [replay('fixed'), replay('undecided')]],
    ['its stored plan is fixed elsewhere', true, [], [replay('fixed', { target: 'etcd 3.8' })]],
    ['only its saved plan failed', true, [saved('fail')], [replay('fixed')]],
  ])('still applies if %s: %s', (_, applies, results, replays) => {
    const run = runWith([failure, ...results], replays);
    const [marked] = decide(run, [{ finding: ISSUE, reason: 'listed' }], TODAY).properties;
    expect(marked!.known !== undefined).toBe(applies);
    expect(diagnose(run).map(({ signature }) => signature)).toEqual([applies ? ISSUE : 'own']);
    expect(updateKnown('', run, TODAY).text.includes(ISSUE)).toBe(applies);
  });

  it('is not named in the nightly report either', () => {
    const stored = { path: 'run', label: 'etcd 3.4', operations: 0, memoryMiB: 0 };
    const nights = nightsOf([{ ...runWith([failure, saved('ok')]), ...stored }]);
    expect(nightlyFindings(nights, 'new')).toMatchObject([{ cause: { signature: 'own' } }]);
  });

  it.each([
    ['fixed', false],
    ['present', true],
  ] as const)('is accepted by its signature if its plan is %s: %s', (outcome, isAccepted) => {
    const run = runWith([failure], [replay(outcome, { names: ['own'] })]);
    const { properties, notes } = decide(run, [{ finding: 'own', reason: 'old' }], TODAY);
    expect(properties[0]!.known !== undefined).toBe(isAccepted);
    expect(notes.join().includes('own accepts nothing')).toBe(!isAccepted);
  });
});
