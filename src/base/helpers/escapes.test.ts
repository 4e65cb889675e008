import fc from 'fast-check';
import { escapeChat, escapeMarkdown, escapeTerminal, escapeTerminalLines } from './escapes';

const pieces = ['\u001b[32m', '\u009b', '\u202e', '\n', '\r', 'ok', '@here', '<!channel>', '&#64;'];
const texts = fc
  .array(fc.oneof(fc.constantFrom(...pieces, '[a](b)', '|', '\\'), fc.string({ unit: 'binary' })))
  .map((parts) => parts.join(''));

const UNSAFE = /[\p{Cc}\u2028\u2029\u202e]/u;

test('text for a terminal has no control character, and JSON keeps its meaning', () => {
  fc.assert(
    fc.property(texts, (text) => {
      expect(escapeTerminal(text)).not.toMatch(UNSAFE);
      expect(JSON.parse(escapeTerminal(JSON.stringify(text)))).toBe(text);
    }),
  );
});

test('only the first line of a message for a terminal starts in the first column', () => {
  fc.assert(
    fc.property(texts, (text) => {
      expect(escapeTerminalLines(text)).not.toMatch(/\n\S/);
      expect(escapeTerminalLines(text).replaceAll('\n', '')).not.toMatch(UNSAFE);
    }),
  );
});

test('text for Markdown has no control character, mention or unescaped markup', () => {
  fc.assert(
    fc.property(texts, (text) => {
      expect(escapeMarkdown(text)).not.toMatch(UNSAFE);
      expect(escapeMarkdown(text).replaceAll(/\\./g, '.')).not.toMatch(/@\w|[<[|*`&]/);
    }),
  );
});

test('text for a chat has no control character, mention or link markup', () => {
  fc.assert(
    fc.property(texts, (text) => {
      expect(escapeChat(text)).not.toMatch(UNSAFE);
      expect(escapeChat(text)).not.toMatch(/@\w|[<>]|\]\(|&(?!amp;|lt;|gt;)/);
    }),
  );
});

test.each([escapeTerminal, escapeMarkdown, escapeChat])('%p keeps ordinary text', (escape) => {
  expect(escape('put "größe" = 1.5, 日本語')).toBe('put "größe" = 1.5, 日本語');
});
