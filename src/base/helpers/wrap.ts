/** Wraps text for a terminal. No text is dropped, and whatever a reader may copy stays whole. */

/** The width of output that does not go to a terminal, such as a CI log. */
export const COLUMNS_DEFAULT = 80;

/**
 * The pieces that stay on one line, in the order in which they are tried. Their lengths are
 * bounded, because the text can quote megabytes from a store.
 */
const pieces = [
  // A command at the end of a sentence, or in parentheses.
  /(?<=: )(?:crucible (?:verify|chaos|check|replay|report)|etcdctl) .*$/,
  /\(etcdctl [^)]{1,500}\)\S*/,
  // A flag with its value, a default with its label, and a number with its unit.
  /\S?--[\w-]{1,50} (?:\d|[A-Z]{2})\S*/,
  /\(default: \S+/,
  /\S{0,20}\d (?:ms|s|min|[KMGT]iB)\b\S*/,
  // A word, including any code or short quotation in it.
  /(?:`[^`]{1,500}`|"(?! )[^"]{1,50}"|\S){1,5000}/,
];
const piecePattern = new RegExp(`\\s*(${pieces.map(({ source }) => source).join('|')})`, 'g');

/** Wraps one line of text at spaces. A piece longer than `width` gets a line of its own. */
export function wrap(text: string, width: number, laterWidth = width): readonly string[] {
  const lines: string[] = [];
  for (const [whole, piece] of text.trimEnd().matchAll(piecePattern)) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + whole.length <= (lines.length > 1 ? laterWidth : width))
      lines[lines.length - 1] = last + whole;
    else lines.push(piece!);
  }
  return lines.length === 0 ? [''] : lines;
}

/** Wraps `text` after `prefix`, and aligns the later lines with the start of the text. */
export function hanging(prefix: string, text: string, columns: number): readonly string[] {
  const indent = ' '.repeat(prefix.length);
  return wrap(text, columns - prefix.length).map((line, i) =>
    `${i === 0 ? prefix : indent}${line}`.trimEnd(),
  );
}

/** Wraps each line that is too long, and indents its continuation by two more columns. */
export function fitLines(text: string, columns: number): string {
  const fit = (line: string): string => {
    if (line.length <= columns) return line;
    const indent = /^ */.exec(line)![0];
    const width = columns - indent.length;
    return indent + wrap(line, width, width - 2).join(`\n${indent}  `);
  };
  return text.split('\n').map(fit).join('\n');
}

/**
 * Lays out a command, a path or a line of YAML. It is never wrapped or shortened: if it does not
 * fit after its label, it gets the whole next line.
 */
export function copyable(label: string, text: string, columns: number): readonly string[] {
  return label.length + text.length <= columns ? [label + text] : [label.trimEnd(), text];
}

/** Returns the width of a stream. A terminal without a window reports 0. */
export function columnsOf({ columns = 0 }: { readonly columns?: number }): number {
  return columns > 0 ? columns : COLUMNS_DEFAULT;
}
