/** The result of a run in a terminal: its order, its width, and the lines meant for copying. */
import fc from 'fast-check';
import type { Category } from '../../models/check';
import { failed } from '../result/checkResults';
import type { PropertyResult, RunReport } from '../result/runReport';
import { renderRows } from './terminal';
import { sampleReport } from '../result/testing';
import { diagnose } from '../verdict/diagnose';
import { causeTitle } from './findingText';
import { renderDiagnosis, type ScreenOptions } from './screen';
import { legacyFailure, lossyStoreFailures, reportWith } from '../verdict/testing';

function linesOf(report: RunReport, options: Partial<ScreenOptions> = {}): readonly string[] {
  const screen = { colours: false, ...options };
  return renderDiagnosis(report, screen).trimEnd().split('\n');
}

function result(id: string, verdict: PropertyResult['verdict'], reason = ''): PropertyResult {
  return { id, title: id, verdict, evidence: { operations: 1_200 }, reason, summary: reason };
}

describe('a failing run', () => {
  it('starts with the findings and ends with the result', () => {
    const lines = linesOf(reportWith(...lossyStoreFailures));
    expect(lines.slice(0, 2)).toEqual([
      '1  DATA       After kill all at 2.1 s, 107 acknowledged changes were gone',
      '2  EVENTS     Progress notifications arrive out of order with events',
    ]);
    expect(lines.at(-1)).toBe('3 findings: 8 of 8 checks failed (etcd 3.4.23, 5.3 s, seed a b)');
  });

  const large = reportWith(
    ...Array.from({ length: 40 }, (_, i) =>
      legacyFailure(`part${i}/rule${i}`, 'long '.repeat(100 + i)),
    ),
  );

  it('counts the findings that do not fit', () => {
    expect(linesOf(large)).toContain('... and 28 more findings');
  });

  const finding = (category: Category, kind: string, fields = {}) => ({
    ...failed(
      { id: kind, title: '' },
      {},
      { kind, signature: kind, title: kind, category, observed: '' },
    ),
    ...fields,
  });
  const small = [finding('api', 'header'), finding('api', 'code')];
  const listOf = (...results: readonly PropertyResult[]) => {
    const lines = linesOf(reportWith(...results));
    return lines.slice(0, lines.indexOf(''));
  };

  it('gives small deviations one line below a loss, but never hides a regression there', () => {
    const trial = { signature: 'count', outcome: 'regression' };
    expect(listOf(...small, finding('api', 'count', { trial }), finding('data', 'loss'))).toEqual([
      '1  DATA       loss',
      '2  API        Regression: count',
      '   API        2 smaller deviations from the documented API',
    ]);
  });

  it('lists small deviations if nothing is worse', () => {
    expect(listOf(...small)).toEqual(['1  API        header', '2  API        code']);
  });

  it('leaves out the notes that only describe the work', () => {
    const report = { ...reportWith(...small), notes: ['ran', 'left a key'], workNotes: ['ran'] };
    expect(linesOf(report).filter((line) => line.startsWith('note'))).toEqual(['note: left a key']);
    expect(linesOf(report, { isFull: true })).toContain('note: ran');
  });

  it('prints every finding in full on request', () => {
    expect(
      linesOf(large, { isFull: true })
        .join('\n')
        .match(/known\.yaml/g),
    ).toHaveLength(40);
  });
});

describe('a run without new findings', () => {
  const [passed, skipped] = [result('a', 'ok'), result('b', 'skipped', 'no clock faults')];
  const runOf = (...results: readonly PropertyResult[]): RunReport => ({
    ...reportWith(...results),
    notes: [],
    faults: [],
  });

  it('ends with a few lines that count the skipped checks', () => {
    expect(linesOf(runOf(passed, passed, skipped))).toEqual([
      'Checked 1,200 operations without faults.',
      'Skipped 1 check.',
      'All 2 checks passed (etcd 3.4.23, 5.3 s, seed a b)',
    ]);
  });

  it('counts known failures, and lists them only on request', () => {
    const report = runOf(passed, legacyFailure('c', 'it broke', { known: 'later' }));
    expect(linesOf(report).join('\n')).toContain('; 1 known failure');
    expect(linesOf(report, { isFull: true })[0]).toMatch(/^1 {2}known /);
  });

  it('counts the reasons for inconclusive checks, and shows them all on request', () => {
    const reasons = 'abcdefghijklmnopqrstuvwxyz'
      .split('')
      .map((letter) => `member ${letter} was silent`);
    const report = runOf(...reasons.map((reason) => result('x', 'unknown', reason)));
    expect(linesOf(report)).toContain('... and 22 more reasons');
    const text = linesOf(report, { isFull: true }).join('\n');
    expect(reasons.filter((reason) => !text.includes(reason))).toEqual([]);
  });

  it('shows why checks were skipped if nothing else ran', () => {
    expect(linesOf(runOf(skipped))[0]).toBe('skipped       no clock faults (1)');
  });
});

it('every line fits the terminal, except whole lines for copying, and no headline is cut', () => {
  const sentence = fc
    .array(fc.stringMatching(/^[a-z]{1,14}$/), { minLength: 1, maxLength: 60, size: 'max' })
    .map((words) => words.join(' '));
  const failure = fc.tuple(sentence, sentence, fc.nat(999)).map(([title, observed, n]) => {
    const finding = {
      kind: `k${n}`,
      category: 'api',
      signature: `s${n}`,
      title,
      observed,
    } as const;
    return failed({ id: `c${n}`, title }, {}, finding, {
      title: observed,
      lines: [observed, title],
    });
  });
  const other = fc
    .tuple(fc.constantFrom('ok', 'unknown', 'skipped'), sentence)
    .map(([verdict, reason]) => result('x', verdict, reason));
  const results = fc.array(fc.oneof(failure, other), { maxLength: 8 });
  const width = fc.constantFrom(60, 80, 120);
  fc.assert(
    fc.property(results, sentence, width, fc.boolean(), (properties, text, columns, isFull) => {
      const report = { ...sampleReport(), properties, notes: [text], command: `crucible ${text}` };
      const causes = diagnose(report);
      const toCopy = causes.flatMap(({ again, knownYaml }) => [`npx ${again}`, ...knownYaml]);
      const lines = linesOf(report, { columns, isFull });
      const all = [...lines, ...renderRows(report, { colours: false, columns }).split('\n')];
      expect(all.filter((line) => line.length > columns && !toCopy.includes(line))).toEqual([]);
      for (const whole of isFull ? toCopy : []) {
        expect(lines.some((line) => line.endsWith(whole))).toBe(true);
      }
      const flat = lines.join(' ').replaceAll(/ +/g, ' ');
      for (const cause of causes) expect(flat).toContain(causeTitle(cause));
    }),
  );
});
