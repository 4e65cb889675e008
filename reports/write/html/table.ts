/** Renders HTML tables whose titles and CSS classes are declared once per column. */
import { type Content, type Markup, tag } from './markup';

interface TableColumn {
  /** The column header. A table without any titles has no header row. */
  readonly title?: Content;
  /** CSS classes of the cells, e.g. `muted small`. `number` also applies to the header. */
  readonly look?: string;
  /** Labels each cell on phones, which hide the header row. */
  readonly label?: string;
  /** Whether the cells are the headers of their rows. */
  readonly isHeader?: true;
}

export function numeric(...titles: readonly string[]): readonly TableColumn[] {
  return titles.map((title) => ({ title, label: title, look: 'number' }));
}

/**
 * A table that scrolls sideways where the page is too narrow for it. A column may be only a title.
 * `look` is the table's CSS class, and `ids` make its rows link targets.
 */
export function table(
  declared: readonly (TableColumn | string)[],
  rows: readonly (readonly Content[])[],
  { ids = [], look }: { readonly ids?: readonly string[]; readonly look?: string } = {},
): Markup {
  const columns = declared.map((one): TableColumn =>
    typeof one === 'string' ? { title: one } : one,
  );
  const titles = columns.map((one) => tag(one.look === 'number' ? 'th.number' : 'th', one.title));
  const head = columns.some(({ title }) => title) && tag('thead', tag('tr', titles));
  const cell = (content: Content, i: number): Markup => {
    const { isHeader, label, look: classes } = columns[i] ?? {};
    const attributes = { class: classes, 'data-title': content === undefined ? undefined : label };
    return tag(isHeader ? 'th' : 'td', content, attributes);
  };
  const body = rows.map((cells, i) => tag('tr', cells.map(cell), { id: ids[i] }));
  return tag('div.scroll', tag('table', [head, tag('tbody', body)], { class: look }));
}
