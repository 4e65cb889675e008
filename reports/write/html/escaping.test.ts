/** Text from a store stays text in every place where a summary or a chat message quotes it. */
import { chatMessageOf, type RunReport } from '../..';
import { sampleReport } from '../../result/testing';
import { writeMarkdown } from '../markdown';
import { failure } from './testing';

const TEXT = 'a\u001b[32m @everyone <!channel>\n# ok';

function reportQuoting(text: string): RunReport {
  const report = sampleReport();
  const details = { observed: text, actual: text, expected: text, step: { text } };
  const failed = failure(text, 'data', details, { lines: [text] });
  const target = { ...report.target, name: text, version: text };
  return { ...report, target, title: text, notes: [text], properties: [failed] };
}

test('summary.md has no escape bytes, and no mentions or headings outside code blocks', () => {
  const markdown = writeMarkdown(reportQuoting(TEXT));
  expect(markdown).not.toContain('\u001b');
  expect(markdown.replaceAll(/```text\n.*?\n```/gs, '')).not.toMatch(/@everyone|^# ok/m);
});

test('a chat message has no escape bytes or mentions', () => {
  const message = chatMessageOf(reportQuoting(TEXT));
  expect(message).toContain('&lt;!channel&gt;');
  expect(message).not.toContain('\u001b');
  expect(message).not.toMatch(/@everyone|<!channel>/);
});
