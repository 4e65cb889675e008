/** Renders the lists of what changed, for a terminal, for Markdown and for a page. */
import { codeBlock, escapeMarkdown } from '../../src/base/helpers/escapes';
import { fitLines, hanging } from '../../src/base/helpers/wrap';
import {
  changeSections,
  changesHeading,
  isMinor,
  type Changes,
  type ChangeSection,
} from '../result/changeText';
import { printable } from './terminal';
import { collapsible, section, tag, tags, type Markup } from './html/markup';

/** A summary has a size limit. The page lists all. */
const MARKDOWN_ITEMS_MAX = 30;

/** With `isFull`, a change is followed by its details. */
export function changeLines(
  { title, items }: ChangeSection,
  columns: number,
  isFull: boolean,
): readonly string[] {
  return [
    `${title}:`,
    ...items.flatMap(({ text, example = [], lines = [] }) => [
      ...hanging('  * ', printable(text), columns),
      ...example.map((line) => fitLines(`      ${printable(line)}`, columns)),
      ...(isFull ? lines : []).map((line) => fitLines(`      ${printable(line)}`, columns)),
    ]),
  ];
}

export function changeMarkdown({ kind, title, items }: ChangeSection): readonly string[] {
  const lines = items
    .slice(0, MARKDOWN_ITEMS_MAX)
    .flatMap(({ text, example = [] }) => [
      `- ${escapeMarkdown(text)}`,
      ...(example.length > 0 ? [codeBlock(example, 'diff').replaceAll(/^/gm, '  ')] : []),
    ]);
  if (items.length > MARKDOWN_ITEMS_MAX)
    lines.push(`- and ${items.length - MARKDOWN_ITEMS_MAX} more`);
  if (!isMinor({ kind })) return ['', `## ${title}`, '', ...lines];
  return [
    '',
    `<details><summary>${title} (${items.length})</summary>`,
    '',
    ...lines,
    '',
    '</details>',
  ];
}

export function changeMarkup(report: Changes): Markup | undefined {
  const lists = changeSections(report).map(({ kind, title, items }) => {
    const entries = items.map(({ text, example = [], lines }) => [
      text,
      example.length > 0 && tag('pre', example.map(printable).join('\n')),
      lines && collapsible('Details', tag('pre', lines.join('\n'))),
    ]);
    const list = tag('ul.remarks', tags('li', entries));
    return isMinor({ kind })
      ? collapsible(`${title} (${items.length})`, list)
      : [tag('h3', title), list];
  });
  return lists.length === 0 ? undefined : section(changesHeading(report), lists, { id: 'changes' });
}
