import { crashFinding } from '../../../chaos/stage/checks/crash';
import { findingKinds, findingOf, type Finding } from '../../../models';
import { diagnose } from '../diagnose';
import { decide } from '../decide';
import { parseKnownFailures } from './knownFailures';
import { namesOfEntry } from './knownNames';
import { updateKnown } from './knownUpdate';
import {
  headline,
  overallVerdict,
  type PropertyResult,
  type RunReport,
} from '../../result/runReport';
import { renderRows } from '../../write/terminal';
import { writeJunit } from '../../write/junit';

const property = (id: string, verdict: PropertyResult['verdict']): PropertyResult => ({
  id,
  title: `title of ${id}`,
  verdict,
  evidence: {},
  ...(verdict === 'fail' ? { reason: 'seen broken' } : {}),
});

const report: RunReport = {
  title: 'verify etcd',
  startedAt: '2026-12-20T12:00:00.000Z',
  seconds: 1,
  environment: {},
  command: 'crucible verify',
  target: { name: 'etcd', how: 'etcd', memberCount: 3 },
  seed: 'x',
  faults: [],
  series: [],
  histories: [],
  notes: [],
  properties: [property('kv/linearizable', 'ok'), property('kv/watch-prev-kv', 'fail')],
};

const entry = { promise: 'watch-prev-kv', reason: 'etcd-io/etcd#21000', until: '2026-12-31' };

describe('known failures', () => {
  it('do not fail the run, and are reported with their reason', () => {
    const markedReport = decide(report, [entry], '2026-12-31');
    expect(overallVerdict(markedReport.properties)).toBe('ok');
    expect(headline(markedReport.properties)).toBe('The check passed; 1 known failure');
    expect(markedReport.notes).toEqual([]);
    const text = renderRows(markedReport, { colours: false });
    expect(text).toContain('etcd-io/etcd#21000, until 2026-12-31');
    const junit = writeJunit(markedReport);
    expect(junit).toContain('failures="0"');
    expect(junit).toContain('<skipped message="known failure: etcd-io/etcd#21000');
  });

  it('do not hide new failures, failures on other targets, or failures after their expiry', () => {
    const verdict = (known: Parameters<typeof decide>[1], today = '2026-12-20') =>
      overallVerdict(decide(report, known, today).properties);
    expect(verdict([])).toBe('fail');
    expect(verdict([{ ...entry, promise: 'watch' }])).toBe('fail');
    expect(verdict([{ ...entry, promise: 'watch*' }])).toBe('ok');
    expect(verdict([{ ...entry, target: 'reference' }])).toBe('fail');
    expect(verdict([entry], '2027-01-01')).toBe('fail');
    expect(decide(report, [entry], '2027-01-01').notes[0]).toContain('expired after 2026-12-31');
  });

  it('also cover other checks that failed only as a consequence of them', () => {
    const symptom = { ...property('kv/other', 'fail'), symptomOf: 'kv/watch-prev-kv' };
    const withSymptom = { ...report, properties: [...report.properties, symptom] };
    expect(overallVerdict(decide(withSymptom, [entry], '2026-12-20').properties)).toBe('ok');
  });

  it('are pointed out in the report if their check now passes or does not exist', () => {
    const passingEntry = { ...entry, promise: 'linearizable' };
    const unmatchedEntry = { ...entry, promise: 'no-such' };
    const { notes } = decide(report, [passingEntry, unmatchedEntry], '2026-12-20');
    expect(notes).toEqual([
      expect.stringContaining('kv/linearizable passed'),
      'known failure no-such matches no check of this run',
    ]);
  });
});

const TODAY = '2026-12-20';
const failure = (id: string, finding: Finding, overrides = {}): PropertyResult => ({
  ...property(id, 'fail'),
  finding,
  ...overrides,
});
const crashAt = (line: number, request = 'example { field: 99 }'): Finding =>
  crashFinding(
    {
      process: 'm1',
      exit: 'exit code 2',
      isPanic: true,
      function: `a.(*b).${'abcdefghijk'[line]}`,
      line: `c.go:${line}`,
    },
    'test',
    { step: { text: request } },
  );
const lostWrite = findingOf(findingKinds.lost, { observed: 'a is gone' });
const staleRead = findingOf(findingKinds.stale, { observed: 'a is old' });
const runOf = (...properties: readonly PropertyResult[]): RunReport => ({
  ...report,
  properties: [property('kv/linearizable', 'ok'), ...properties],
});
const onEtcd = (...properties: readonly PropertyResult[]): RunReport => ({
  ...runOf(...properties),
  target: { ...report.target, version: '3.4.23' },
});
const newFailuresIn = (run: RunReport, text: string): readonly string[] =>
  decide(run, parseKnownFailures(text), TODAY)
    .properties.filter(({ verdict, known }) => verdict !== 'ok' && known === undefined)
    .map(({ id }) => id);
const entriesOf = (run: RunReport): string => updateKnown('', run, TODAY).text;

describe('a known.yaml entry for a finding', () => {
  const firstRun = runOf(failure('requests-alive', crashAt(1)));

  it('matches the same crash under any check id, and no other crash', () => {
    const nextRun = runOf(
      failure('requests-alive', crashAt(2)),
      failure('requests-alive-2', crashAt(1)),
      failure('kv/alive', crashAt(1)),
      failure('txn/alive', crashAt(10)),
    );
    expect(newFailuresIn(nextRun, entriesOf(firstRun))).toEqual(['requests-alive', 'txn/alive']);
  });

  it('covers failures that the finding caused, but not crashes or unrelated failures', () => {
    const symptomOf = 'kv/durable';
    const run = runOf(
      failure(symptomOf, lostWrite),
      failure('kv/revisions', staleRead, { symptomOf }),
      { ...property('kv/agree', 'unknown'), symptomOf },
      failure('kv/alive', crashAt(1), { symptomOf }),
      failure('txn/revisions', staleRead),
    );
    expect(newFailuresIn(run, entriesOf(runOf(failure('txn/durable', lostWrite))))).toEqual([
      'kv/alive',
      'txn/revisions',
    ]);
    expect(newFailuresIn(run, entriesOf(run))).toEqual([]);
  });

  it('can identify the finding by upstream issue, signature or check id', () => {
    const details = {
      observed: 'm1 lacks a',
      traits: ['txn', 'rejected'],
      signature: 'diverged:x',
    };
    const run = onEtcd(failure('requests-agreement', findingOf(findingKinds.diverged, details)));
    expect(entriesOf(run)).toContain('finding: etcd-io/etcd#18667,');
    for (const id of ['etcd-io/etcd#18667', 'diverged:x', 'requests-agreement', '"*-agreement"']) {
      expect(newFailuresIn(run, `- ${id}`)).toEqual([]);
    }
    expect(newFailuresIn(run, '- diverged')).toEqual(['requests-agreement']);
  });

  it('matches a crash in an old-format report, and omits the request that caused it', () => {
    const legacyCrash = (id: string, request: string): PropertyResult => ({
      ...property(id, 'fail'),
      counterexample: {
        title: request,
        lines: [`m1: ${request}`, 'given: m1 ends (panic: nil pointer)', 'due:   an answer'],
      },
    });
    const text = entriesOf(runOf(legacyCrash('requests-alive', 'example { field: 99 }')));
    expect(text).not.toContain('field: 99');
    const nextRun = runOf(
      legacyCrash('requests-alive', 'hash {}'),
      legacyCrash('requests-alive-2', 'example { field: 99 }'),
    );
    expect(newFailuresIn(nextRun, text)).toEqual(['requests-alive']);
  });

  it('is suggested by the report for each finding', () => {
    expect(diagnose(firstRun)[0]!.knownYaml).toEqual([
      `- { finding: "${crashAt(1).signature}", reason: "A member crashed in a.(*b).b", ` +
        'until: 2027-03-20 }',
    ]);
  });
});

describe('updating known.yaml', () => {
  const run = runOf(failure('kv/durable', lostWrite));
  const added = '- { finding: lost, reason: "Acknowledged writes were lost", until: 2027-03-20 }';

  it("preserves the file's text and the entries that this run did not match", () => {
    const text =
      '# Ours.\r\n  - finding: stale   # soon\r\n    reason: mine\r\n    until: 2027-01-01';
    const update = updateKnown(text, run, TODAY);
    expect(update).toEqual({
      text: `${text}\r\n  ${added}\r\n`,
      messages: ['added lost: Acknowledged writes were lost'],
    });
    expect(updateKnown(update.text, run, TODAY)).toEqual({ text: update.text, messages: [] });
  });

  it.each(['', '# Note', '---\n', '[] # Note', '[stale] # Note', '- stale\n...\n', '- stale\r'])(
    'appends an entry to the file content %j',
    (originalText) => {
      const { text } = updateKnown(originalText, run, TODAY);
      expect(parseKnownFailures(text)).toEqual([
        ...parseKnownFailures(originalText),
        ...parseKnownFailures(added),
      ]);
      expect(text.includes('# Note')).toBe(originalText.includes('# Note'));
    },
  );

  it('also adds all defects that are listed for this etcd release, and no other', () => {
    const ids = parseKnownFailures(entriesOf(onEtcd())).flatMap(namesOfEntry);
    expect(ids).toEqual(expect.arrayContaining(['etcd-io/etcd#17780', 'etcd:reused-watch-id']));
    // This one needs a single member, which the searches of every run start.
    expect(ids).toContain('etcd-io/etcd#12578');
    expect(ids).not.toContain('etcd-io/etcd#14685');
    expect(ids).not.toContain('etcd:rejected-peer-url');
  });

  it.each([
    [onEtcd().target.version!, true],
    ['3.5.0', false],
  ])('adds the listed defects to merged runs, if one is of %s: %s', (version, expected) => {
    const origin = { target: { ...onEtcd().target, version }, command: '' };
    const merged = onEtcd({ ...property('kv/durable', 'fail'), origin });
    expect(entriesOf(merged).includes('release: "etcd 3.4.23"')).toBe(expected);
  });

  it.each([
    [{ traits: ['snapshot'], neededFaults: ['kill', 'power'] }, true],
    [{ traits: ['snapshot'], neededFaults: ['power'], differsFrom: ['stored'] }, false],
    [{ traits: ['lost rename:member/snap/db'], differsFrom: ['stored'] }, true],
    [{ traits: ['snapshot', 'power', 'lost append:member/wal/N.wal'] }, false],
    [{ traits: [], neededFaults: ['power'] }, false],
    [{ traits: ['snapshot', 'power'] }, false],
    [
      {
        traits: ['power', 'lost rename:member/snap/db'],
        crash: { process: 'm1', exit: '2', function: 'membership.UpdateAttributes' },
      },
      true,
    ],
    [
      {
        traits: ['power', 'snapshot'],
        crash: { process: 'm1', exit: '2', function: 'membership.UpdateAttributes' },
      },
      false,
    ],
    [
      { traits: ['catch-up', 'power'], crash: { process: 'm1', exit: '2', function: 'mvcc.put' } },
      false,
    ],
  ])('accepts %j by the name of a listed defect: %s', (details, expected) => {
    const finding = findingOf(findingKinds.lost, { observed: 'gone', ...details });
    const report = onEtcd({ ...property('explore/generated-cases', 'fail'), finding });
    const known = [{ finding: 'etcd:loss-after-snapshot', reason: 'listed' }];
    expect(decide(report, known, TODAY).properties.at(-1)!.known !== undefined).toBe(expected);
  });

  it('does not extend or repeat an expired entry', () => {
    const text = '- { finding: lost, reason: mine, until: 2026-12-19 }\n';
    expect(updateKnown(text, run, TODAY)).toEqual({
      text,
      messages: [
        'the known failure lost expired after 2026-12-19 (mine): set a later date, or delete it',
      ],
    });
  });

  it('keeps a check id that depends on the order of discovery, with a warning', () => {
    const crashes = runOf(
      failure('requests-alive', crashAt(1)),
      failure('requests-alive-2', crashAt(2)),
    );
    const oldText = '- { promise: requests-alive-2, reason: rare, until: 2027-01-03 }\n';
    const known = parseKnownFailures(updateKnown(oldText, crashes, TODAY).text);
    expect(known).toMatchObject([
      { promise: 'requests-alive-2' },
      { finding: crashAt(1).signature },
    ]);
    expect(decide(crashes, known, TODAY).notes).toEqual([expect.stringContaining('by the order')]);
  });
});
