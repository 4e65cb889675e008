/** Escapes text from users and stores, so that a terminal, a page or a chat shows it as text. */

/** Control characters, line separators, and the marks that reverse the direction of text. */
const CONTROL = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;
const shortEscapes: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };
const ZERO_WIDTH_SPACE = '\u200b';

/** Escapes one line for a terminal or a log. Control characters are written as in JSON. */
export function escapeTerminal(text: string): string {
  return text.replaceAll(CONTROL, (character) => {
    return shortEscapes[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}

/** Escapes a message with several lines. Later lines are indented, so none looks like a new one. */
export function escapeTerminalLines(text: string): string {
  const [first, ...rest] = text.split(/\r?\n/).map(escapeTerminal);
  return [first, ...rest.map((line) => line.replace(/^(?=\S)/, '  '))].join('\n');
}

/** Joins the lines of a text, and breaks up each `@name`, which no escape sequence would disarm. */
export function withoutMentions(text: string): string {
  const line = escapeTerminal(text.replaceAll(/\s+/g, ' '));
  return line.replaceAll(/@(?=\w)/g, `@${ZERO_WIDTH_SPACE}`);
}

/** Escapes text for a line or a table cell of Markdown. */
export function escapeMarkdown(text: string): string {
  return withoutMentions(text).replaceAll(/[\\`*_{}[\]<>#|&~$]/g, '\\$&');
}

/** Escapes text for a line of a Slack or Mattermost message: no mentions and no disguised links. */
export function escapeChat(text: string): string {
  return withoutMentions(text)
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('](', `]${ZERO_WIDTH_SPACE}(`);
}

/** A code block whose fence is longer than any run of back-ticks in it. */
export function codeBlock(lines: readonly string[], language = 'text'): string {
  const text = lines
    .flatMap((line) => line.split(/\r?\n/))
    .map(escapeTerminal)
    .join('\n');
  const longest = Math.max(2, ...[...text.matchAll(/`+/g)].map(([run]) => run.length));
  const fence = '`'.repeat(longest + 1);
  return `${fence}${language}\n${text}\n${fence}`;
}
