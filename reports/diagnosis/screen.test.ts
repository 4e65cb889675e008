/** The result of a run in a terminal: its order, its width, and the lines meant for copying. */
import fc from 'fast-check';
import { failed } from '../checkResults';
import type { PropertyResult, RunReport } from '../runReport';
import { renderRows } from '../terminal';
import { sampleReport } from '../testing';
import { diagnose } from './diagnose';
import { causeTitle } from './findingText';
import { renderDiagnosis, type ScreenOptions } from './screen';
import { legacyFailure, lossyStoreFailures, reportWith } from './testing';

const ROWS_COMMAND = 'crucible report run --rows';

function linesOf(report: RunReport, options: Partial<ScreenOptions> = {}): readonly string[] {
  const screen = { colours: false, rowsCommand: ROWS_COMMAND, ...options };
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
    expect(lines).toContain('   upstream   etcd-io/etcd#15220, fixed in 3.4.25, 3.5.8');
    expect(lines.at(-1)).toBe('3 findings: 8 of 8 checks failed (etcd 3.4.23, 5.3 s, seed a b)');
  });

  const large = reportWith(
    ...Array.from({ length: 40 }, (_, i) =>
      legacyFailure(`part${i}/rule${i}`, 'long '.repeat(100 + i)),
    ),
  );

  it('shows only the first of many findings in full, and says how to see the others', () => {
    const text = linesOf(large).join('\n');
    expect(text.match(/known\.yaml/g)).toHaveLength(1);
    expect(text).toContain('\n   and 10 more\n');
    expect(text).toContain(`To see every finding in full:\n  ${ROWS_COMMAND}\n`);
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
      'Skipped 1 check. To see the reason:',
      `  ${ROWS_COMMAND}`,
      'All 2 checks passed (etcd 3.4.23, 5.3 s, seed a b)',
    ]);
  });

  it('counts known failures, and lists them only on request', () => {
    const report = runOf(passed, legacyFailure('c', 'it broke', { known: 'later' }));
    expect(linesOf(report).join('\n')).toMatch(/To see the known finding:[^]*; 1 known failure/);
    expect(linesOf(report, { isFull: true })[0]).toMatch(/^1 {2}known /);
  });

  it('shows every reason for an inconclusive check', () => {
    const reasons = 'abcdefghijklmnopqrstuvwxyz'
      .split('')
      .map((letter) => `member ${letter} was silent`);
    const text = linesOf(runOf(...reasons.map((reason) => result('x', 'unknown', reason)))).join(
      '\n',
    );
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
      for (const whole of isFull ? toCopy : toCopy.slice(0, 2)) {
        expect(lines.some((line) => line.endsWith(whole))).toBe(true);
      }
      const flat = lines.join(' ').replaceAll(/ +/g, ' ');
      for (const cause of causes) expect(flat).toContain(causeTitle(cause));
    }),
  );
});
