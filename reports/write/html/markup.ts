/** HTML templating helpers. All data that goes into a page is escaped by one of them. */

/** Escapes text for an HTML element or a double-quoted attribute. */
export function escapeHtml(text: string): string {
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&quot;')
    .replaceAll("'", '&#39;');
}

/** HTML that is already escaped, and can be inserted into a page as it is. */
export interface Markup {
  readonly markup: string;
}

/** What a page can show. `undefined` and `false` show nothing. */
export type Content = string | number | Markup | undefined | false | readonly Content[];

function render(part: Content): string {
  if (part === undefined || part === false) return '';
  if (typeof part === 'string' || typeof part === 'number') return escapeHtml(String(part));
  return 'markup' in part ? part.markup : part.map(render).join('');
}

/** A template whose values are escaped unless they are markup themselves. */
export function html(strings: TemplateStringsArray, ...parts: readonly Content[]): Markup {
  const pieces = strings.map((text, i) => (i < parts.length ? text + render(parts[i]) : text));
  return { markup: pieces.join('') };
}

type Attributes = Readonly<Record<string, string | number | undefined>>;

/** These elements start a new line, so that the source of a page can be read and compared. */
const BLOCK = /^(?:section|details|div|p|[uod]l|tr)$/;

/** Renders an element. `selector` is its name with any classes, as in `p.muted.small`. */
export function tag(selector: string, content: Content, attributes: Attributes = {}): Markup {
  const [name, ...classes] = selector.split('.');
  const pairs = Object.entries({ class: classes.join(' ') || undefined, ...attributes });
  const list = pairs.map(([key, value]) =>
    value === undefined ? '' : ` ${key}="${render(value)}"`,
  );
  const lineBreak = BLOCK.test(name!) ? '\n' : '';
  return { markup: `${lineBreak}<${name}${list.join('')}>${render(content)}</${name}>` };
}

/** Renders one element for each item. */
export function tags(selector: string, items: readonly Content[]): readonly Markup[] {
  return items.map((item) => tag(selector, item));
}

export function section(title: Content, content: Content, attributes?: Attributes): Markup {
  return tag('section', [tag('h2', title), content], attributes);
}

export function collapsible(title: Content, content: Content, attributes?: Attributes): Markup {
  return tag('details', [tag('summary', title), content], attributes);
}

export function pill(look: string, text: Content): Markup {
  return tag(`span.pill.${look}`, text);
}

/** Inlines our own script or style, escaping closing tags that would end the element early. */
export function verbatim(source: string): Markup {
  return { markup: source.replaceAll(/<\/(script|style)/gi, String.raw`<\/$1`) };
}

/** Renders the data of a page, followed by the module that draws it. */
export function withScript(data: unknown, source: string): Content {
  // The data must not be able to close its element, or to open a comment.
  const markup = JSON.stringify(data).replaceAll('<', String.raw`\u003c`);
  const json = tag('script', { markup }, { type: 'application/json', id: 'run-data' });
  return [json, tag('script', verbatim(source), { type: 'module' })];
}

/** Renders a self-contained HTML document. A string `head` is used as the style sheet. */
export function htmlDocument(title: string, head: Markup | string, body: Content): string {
  const headContent = typeof head === 'string' ? html`<style>${verbatim(head)}</style>` : head;
  const policy =
    "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; img-src data:";
  return `${
    html`<!doctype html>
      <html lang="en">
        <head>
          <meta charset="utf-8" />
          <meta name="viewport" content="width=device-width, initial-scale=1" />
          <meta http-equiv="Content-Security-Policy" content="${policy}" />
          <title>${title}</title>
          ${headContent}
        </head>
        <body>
          <main>${body}</main>
        </body>
      </html>`.markup
  }\n`;
}
