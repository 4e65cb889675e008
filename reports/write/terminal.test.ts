import { renderRows, type PropertyResult } from '..';
import { noteLines } from './terminal';
import { sampleReport } from '../result/testing';

describe('the results table in the terminal', () => {
  it('has no escape codes when colours are off', () => {
    const text = renderRows(sampleReport(), { colours: false, columns: 100 });
    expect(text).not.toContain('\u001b');
    expect(text).toMatch(/^check +verdict +evidence$/m);
    expect(text).toMatch(
      /^Reads return the newest write +FAILED +12.345 operations, 1 fault, 5\.0 s$/m,
    );
    expect(text).toMatch(/^ {2}k0 & k1 went back$/m);
  });

  it('joins the lines of a reason, but keeps the lines of a counterexample separate', () => {
    const counterexample = { title: 'two\nlines', lines: ['one\n\ttwo\r\nthree'] };
    const text = renderRows(
      {
        ...sampleReport(),
        properties: [
          {
            id: 'x',
            title: 'Stays',
            verdict: 'fail',
            evidence: {},
            reason: 'm1 ended:\r\n  panic\tat 7',
            counterexample,
          },
        ],
      },
      { colours: false },
    );
    expect(text).not.toContain('\\');
    expect(text).toContain('\n  m1 ended: panic at 7\n  two lines\n');
    expect(text).toContain('\n    one\n      two\n    three\n');
    expect(noteLines({ ...sampleReport(), notes: ['a\nb'] })).toEqual(['note: a b']);
  });

  it("prints the reason only once when it equals the counterexample's title", () => {
    const reason = 'the write of k0 was gone';
    const failure: PropertyResult = {
      id: 'durable',
      title: 'What was acknowledged stays',
      verdict: 'fail',
      evidence: {},
      reason,
      counterexample: { title: reason, lines: ['write(k0, 1)'] },
    };
    const text = renderRows({ ...sampleReport(), properties: [failure] }, { colours: false });
    expect(text.split(reason)).toHaveLength(2);
    expect(text).toContain('write(k0, 1)');
  });

  it('uses colours when enabled, and escapes control characters', () => {
    const report = sampleReport();
    expect(renderRows(report, { colours: true })).toContain('\u001b[31mFAIL');
    const title = 'bell \u0007 and \u001b[2J';
    const properties: PropertyResult[] = [{ id: 'x', title, verdict: 'ok', evidence: {} }];
    const text = renderRows({ ...report, properties }, { colours: false });
    expect(text).toContain('bell \\u0007 and \\u001b[2J');
  });
});
