/** A fleet's Atom feed: an entry for each new failure, and one if its self-test (canary) fails. */
import { html, type Markup } from '../../../reports/write/html/markup';
import type { FailureGroup } from './failures';
import type { Summary } from './summary';

const ENTRIES_MAX = 50;

export function atomFeed({ at, failures, canary }: Summary): string {
  const newFailures = failures.filter(({ known }) => known === undefined).slice(-ENTRIES_MAX);
  const isMissed = canary.state === 'missed' || canary.state === 'late';
  const { state, at: since = at, host = 'all machines' } = canary;
  const warning = `Self-test bug (canary) ${state}: failures may go undetected`;
  const alarm = isMissed && entry(`canary/${since}`, warning, since, host);
  const feed = html`<feed xmlns="http://www.w3.org/2005/Atom">
    <id>urn:raft-crucible:fleet</id>
    <title>raft-crucible fleet</title>
    <author><name>raft-crucible</name></author>
    <updated>${at}</updated>
    <link rel="alternate" href="index.html" />
    ${alarm} ${newFailures.reverse().map(entryOf)}
  </feed>`;
  return `<?xml version="1.0" encoding="utf-8"?>\n${feed.markup}\n`;
}

function entryOf({ id, promise, title, target, firstAt, since, repeat }: FailureGroup): Markup {
  const text = `${title} Target ${target}, build ${since}. Repeat: ${repeat}`;
  return entry(id, `${promise} failed`, firstAt, text);
}

function entry(id: string, title: string, at: string, text: string): Markup {
  return html`<entry>
    <id>urn:raft-crucible:${encodeURIComponent(id)}</id>
    <title>${title}</title>
    <updated>${at}</updated>
    <link rel="alternate" href="index.html" />
    <summary>${text}</summary>
  </entry>`;
}
