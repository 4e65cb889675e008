/** Renders the details and next steps of a finding, for the run page and the nightly page. */
import type { RootCause } from '../../verdict/diagnose';
import { upstreamDetails } from '../../defects/upstream';
import { findingDetails } from '../findingText';
import { pastable } from '../../result/invocation';
import { escapeHtml, html, type Markup, type Content, tag } from './markup';

/** Text with a button that copies it (`page/copy.js`). */
export function copyable(text: string, description: string): Markup {
  return html`<div class="copyable">
    <pre>${text}</pre>
    <button data-copy aria-label="copy ${description}">copy</button>
  </div>`;
}

/**
 * Replaces the page's own folder in the texts of its copy buttons, because a run may be copied
 * elsewhere. `page/copy.js` fills in the folder from which the page was opened.
 */
export function withMovableFolder(page: string, folder: string): string {
  return page.replaceAll(/<div class="copyable">\s*<pre>[^<]*/g, (text) =>
    text.replaceAll(escapeHtml(`${folder}/`), 'THIS_FOLDER/'),
  );
}

/** The address comes from a stored result, which must not be able to run a script. */
function link(href: string): Content {
  return href.startsWith('https://') ? tag('a', href, { href }) : href;
}

/** Renders a finding as HTML: its details, then `rows` by label, then the next steps. */
export function findingMarkup(cause: RootCause, rows?: Readonly<Record<string, Content>>): Markup {
  const { again, knownYaml, upstream, vulnerability } = cause;
  const details: Record<string, Content> = Object.fromEntries(findingDetails(cause));
  const [issue, href] = [tag('a', upstream?.id, { href: upstream?.url }), vulnerability?.policyUrl];
  const { explanation } = cause.finding;
  const all = Object.entries({
    ...details,
    ...(upstream?.url && { upstream: html`${issue}, ${upstreamDetails(upstream)}` }),
    ...(explanation && {
      issue: link(explanation.issueUrl),
      remedy: html`${explanation.remedy} (${link(explanation.remedyUrl)})`,
    }),
    ...(href && { security: tag('a', details['security'], { href }) }),
    ...rows,
    reproduce: again && copyable(pastable(again), 'the command'),
    'known.yaml': knownYaml[0] && copyable(`${knownYaml.join('\n')}\n`, 'the line for known.yaml'),
  });
  const items = all.map(([label, content]) => content && [tag('dt', label), tag('dd', content)]);
  return tag('dl.diagnosis', items);
}
