/** Writes the trace of a failure as an HTML page with a sequence diagram. */

import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';

import {
  sequenceDiagram,
  type DiagramArrow,
  type DiagramNote,
} from '../../reports/write/html/sequenceDiagram';
import { html, htmlDocument } from '../../reports/write/html/markup';
import { shortened } from '../base/helpers/words';
import type { TraceStep } from './runTrace';
import { fullTraceLines, relevantMessages } from './traceLines';

/** Maximum number of messages drawn; a diagram with more is unreadable. */
const MESSAGES_MAX = 120;
const LABEL_LENGTH_MAX = 28;
const NOTE_LENGTH_MAX = 60;
const HASH_LENGTH = 12;
const colours = { targeted: '#be123c', peer: '#2563eb', client: '#6b7280' };
const STYLE = `
body { font: 14px/1.45 system-ui, sans-serif; margin: 2rem; color: #111827; background: #fff; }
pre { background: #f8fafc; padding: .75rem; white-space: pre-wrap; font-size: 12px; }
`;

/** Lane 0 shows the clients, and the events that belong to no member. */
function laneOf(member: number | undefined): number {
  return (member ?? -1) + 1;
}

function arrowOf({ ms, text, delivery }: TraceStep): DiagramArrow {
  const { message, sentMs, isTargeted, fate } = delivery!;
  const [from, to] = [laneOf(message.from), laneOf(message.to)];
  return {
    from,
    to,
    sentMs,
    atMs: ms,
    label: shortened(message.label, LABEL_LENGTH_MAX),
    title: message.body === undefined ? text : `${text} ${message.body}`,
    colour: isTargeted ? colours.targeted : colours[from === 0 || to === 0 ? 'client' : 'peer'],
    isDropped: fate !== 'arrived',
  };
}

function pageOf(summary: string, steps: readonly TraceStep[]): string | undefined {
  const isDrawable = ({ delivery }: TraceStep): boolean =>
    (delivery?.message.from ?? delivery?.message.to) !== undefined;
  const all = steps.filter(isDrawable);
  if (all.length === 0) return undefined;
  const drawn = all.length <= MESSAGES_MAX ? all : relevantMessages(steps).filter(isDrawable);
  const notes = steps
    .filter(({ delivery, isLog }) => delivery === undefined && isLog !== true)
    .map(({ ms, member, text }): DiagramNote => ({
      lane: laneOf(member),
      atMs: ms,
      text: shortened(text, NOTE_LENGTH_MAX),
    }));
  const lastLane = all.map(arrowOf).reduce((most, { from, to }) => Math.max(most, from, to), 0);
  const members = Math.max(lastLane, ...notes.map(({ lane }) => lane));
  const lanes = ['clients', ...Array.from({ length: members }, (_, id) => String(id))];
  const arrows = drawn.slice(0, MESSAGES_MAX).map(arrowOf);
  const body = html`<h1>A property test failed</h1>
    <pre>${summary}</pre>
    <h2>Messages</h2>
    <p>
      ${arrows.length} of ${all.length} messages are drawn. The plan delayed or dropped the red
      ones. A dashed message was lost or held up by a partition.
    </p>
    ${sequenceDiagram(lanes, arrows, notes)}
    <h2>Trace</h2>
    <pre>${fullTraceLines(steps).join('\n')}</pre>`;
  return htmlDocument('A property test failed', STYLE, body);
}

/**
 * Writes the page, by default to the temporary directory, and returns its path. Returns undefined
 * if the store has no members to draw. A failure to write must not hide the failure of the store.
 */
export function writeDiagram(
  summary: string,
  steps: readonly TraceStep[],
  file: string | undefined,
): string | undefined {
  const page = pageOf(summary, steps);
  if (page === undefined) return undefined;
  // A name derived from the content keeps repeated runs of one failure from piling up files.
  const hash = createHash('sha256').update(page).digest('hex').slice(0, HASH_LENGTH);
  const path = resolve(file ?? join(tmpdir(), `raft-crucible-${hash}.html`));
  try {
    mkdirSync(dirname(path), { recursive: true });
    // The temporary directory is shared, so an existing file or link there is never written to.
    writeFileSync(path, page, { flag: file === undefined ? 'wx' : 'w' });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (file === undefined && code === 'EEXIST') return path;
    console.warn(`linearizable() could not write the sequence diagram: ${message}`);
    return undefined;
  }
  return path;
}
