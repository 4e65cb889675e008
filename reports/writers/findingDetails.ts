/** Renders the details and next steps of a finding, for the run page and the nightly page. */
import type { RootCause } from '../diagnosis/diagnose';
import { upstreamDetails } from '../diagnosis/upstream';
import { findingDetails } from '../diagnosis/findingText';
import { pastable } from '../invocation';
import { html, type Markup } from './markup';

/** Text with a button that copies it (`page/copy.js`). */
export function copyable(text: string, description: string): Markup {
  return html`<div class="copyable">
    <pre>${text}</pre>
    <button data-copy aria-label="copy ${description}">copy</button>
  </div>`;
}

export function detailRow(label: string, content: Markup | string): Markup {
  return html`<dt>${label}</dt>
    <dd>${content}</dd>`;
}

function linkedDetail({ upstream, vulnerability }: RootCause, label: string, text: string) {
  if (label === 'upstream' && upstream !== undefined) {
    return html`<a href="${upstream.url}">${upstream.id}</a>, ${upstreamDetails(upstream)}`;
  }
  const url = label === 'security' ? vulnerability?.policyUrl : undefined;
  return url === undefined ? undefined : html`<a href="${url}">${text}</a>`;
}

/** Renders a finding as HTML: its details, then `counterexampleRows`, then the next steps. */
export function findingMarkup(cause: RootCause, counterexampleRows?: Markup): Markup {
  const { again, knownYaml } = cause;
  const details = findingDetails(cause).map(([label, text]) =>
    detailRow(label, linkedDetail(cause, label, text) ?? text),
  );
  const yaml = copyable(`${knownYaml.join('\n')}\n`, 'the lines for known.yaml');
  const nextSteps = [
    ...(again === undefined
      ? []
      : [detailRow('reproduce', copyable(pastable(again), 'the command'))]),
    ...(knownYaml.length === 0 ? [] : [detailRow('known.yaml', yaml)]),
  ];
  return html`<dl class="diagnosis">${details} ${counterexampleRows} ${nextSteps}</dl>`;
}
