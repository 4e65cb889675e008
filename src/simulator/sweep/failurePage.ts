/** Renders a failed simulation as one HTML page: the invariant, the steps and a diagram. */
import {
  stepsOf,
  describeSwarm,
  renderColumns,
  describeRecord,
  TraceKind,
  type SimOutcome,
  type JournalledMessage,
  type TraceRecord,
} from '..';
import {
  sequenceDiagram,
  type DiagramArrow,
  type DiagramNote,
} from '../../../reports/write/html/sequenceDiagram';
import { html, htmlDocument, type Markup } from '../../../reports/write/html/markup';
import type { StoredFailure } from './storedFailure';

const LOG_LINES = 400;

const STYLE = `
body { font: 14px/1.45 system-ui, sans-serif; margin: 2rem; color: #111827; background: #fff; }
main { max-width: 76rem; }
pre { background: #f8fafc; padding: .75rem; overflow: auto; font-size: 12px; }
.lamport { font-family: system-ui, sans-serif; max-width: none; }
.wide { overflow: auto; }
dt { font-weight: 600; }
dd p { margin: 0; }
`;

export function failurePage(
  { plan, violation, triage }: StoredFailure,
  outcome: SimOutcome,
): string {
  const { invariant, sentence, details, timeMs, event } = violation;
  const members = plan.members + (plan.spares ?? 0);
  const records = outcome.records();
  const body = html`<h1>${invariant} is violated</h1>
    <dl>
      <dt>Expected</dt>
      <dd>${sentence}</dd>
      <dt>Actual</dt>
      <dd><pre>${details}</pre></dd>
      <dt>When</dt>
      <dd>${(timeMs / 1000).toFixed(3)} s, event ${event}, seed ${plan.seed}</dd>
      <dt>Triage</dt>
      <dd>${(triage ?? 'none').split('\n').map((line) => html`<p>${line}</p>`)}</dd>
      <dt>Cluster</dt>
      <dd>${describeSwarm(plan)}</dd>
    </dl>
    <h2>Steps</h2>
    <ol>
      ${stepsOf(plan, timeMs).map((text) => html`<li>${text}</li>`)}
    </ol>
    <h2>Messages at the end</h2>
    <div class="wide">${lamportDiagram(outcome.messages(), records, members)}</div>
    <h2>Log</h2>
    <pre>${renderColumns(records, members, LOG_LINES)}</pre>`;
  return htmlDocument(`${invariant}, seed ${plan.seed}`, STYLE, body);
}

const US_PER_MS = 1000;
/** Maximum number of messages drawn; a diagram with more is unreadable. */
const MESSAGES_MAX = 120;

const colours: Readonly<Record<string, string>> = {
  append: '#2563eb',
  appendResponse: '#60a5fa',
  vote: '#b45309',
  voteResponse: '#f59e0b',
  preVote: '#7c3aed',
  preVoteResponse: '#a78bfa',
  snapshot: '#047857',
  timeoutNow: '#be123c',
};
const OTHER_COLOUR = '#9ca3af';

/** Draws the message diagram as SVG. Heartbeats are left out, as they add no information. */
function lamportDiagram(
  messages: readonly JournalledMessage[],
  records: readonly TraceRecord[],
  members: number,
): Markup {
  const arrows = messages
    .filter(({ message }) => !message.type.startsWith('heartbeat'))
    .slice(-MESSAGES_MAX)
    .map(arrowOf);
  const startMs = Math.min(...arrows.map(({ sentMs }) => sentMs), Infinity);
  const notes = notesOf(records).filter(({ atMs }) => atMs >= startMs);
  if (arrows.length + notes.length === 0) return html`<p>No messages were seen.</p>`;
  const lanes = Array.from({ length: members }, (_, i) => `n${i + 1}`);
  return sequenceDiagram(lanes, arrows, notes);
}

/** Returns the notes on the members' lanes: role changes, crashes, starts and faults. */
function notesOf(records: readonly TraceRecord[]): DiagramNote[] {
  const lastLabels = new Map<number, string>();
  const notes: DiagramNote[] = [];
  for (const record of records) {
    const { timeUs, kind, member, a, b } = record;
    const place = { lane: Math.max(1, member) - 1, atMs: timeUs / US_PER_MS };
    if (kind === TraceKind.state) {
      const name = ['follows', 'pre-votes', 'campaigns', 'leads'][a]!;
      const text = `${name} in term ${b}`;
      if (lastLabels.get(member) === text) continue;
      lastLabels.set(member, text);
      notes.push({ ...place, text });
    } else if (kind === TraceKind.crash || kind === TraceKind.restart) {
      lastLabels.delete(member);
      notes.push({ ...place, text: kind === TraceKind.crash ? 'is down' : 'starts' });
    } else if (kind === TraceKind.fault || kind === TraceKind.heal) {
      notes.push({ ...place, text: describeRecord(record)! });
    }
  }
  return notes;
}

function arrowOf({ message, sentUs, atUs }: JournalledMessage): DiagramArrow {
  const { from, to, type, reject, term, index, entries } = message;
  const dropped = atUs === undefined;
  const extra = entries.length > 0 ? ` +${entries.length}` : '';
  const text = `${type}${reject ? ' REJECTED' : ''} term ${term} index ${index}${extra}`;
  return {
    from: from - 1,
    to: to - 1,
    sentMs: sentUs / US_PER_MS,
    atMs: (atUs ?? sentUs) / US_PER_MS,
    label: `${type}${reject ? ' no' : ''} ${index}${extra}`,
    title: `n${from} to n${to}: ${text}${dropped ? ', never arrives' : ''}`,
    colour: colours[type] ?? OTHER_COLOUR,
    isDropped: dropped,
  };
}
