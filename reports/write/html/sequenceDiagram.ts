/**
 * Draws a sequence diagram as SVG: a lane per participant, an arrow per message. The vertical axis
 * is event order, since the times can span six orders of magnitude.
 *
 * Each arrival and each note has a row of its own, so no two texts overlap, however long they are.
 */
import { html, type Markup, type Content, tag } from './markup';

export interface DiagramArrow {
  /** The indexes of the sender's and the receiver's lane. */
  readonly from: number;
  readonly to: number;
  readonly sentMs: number;
  readonly atMs: number;
  readonly label: string;
  /** The tooltip. */
  readonly title: string;
  readonly colour: string;
  readonly isDropped: boolean;
}

export interface DiagramNote {
  readonly lane: number;
  readonly atMs: number;
  readonly text: string;
}

const LANE_WIDTH = 170;
/** Leaves space for the times, and for the labels of arrows that end in the first lane. */
const LEFT_MARGIN = 150;
const TOP_MARGIN = 34;
const ROW_HEIGHT = 13;
/** Right margin for the notes of the last lane. */
const RIGHT_MARGIN = 200;
const ROWS_PER_TICK = 5;

function laneX(lane: number): number {
  return LEFT_MARGIN + LANE_WIDTH * (lane + 0.5);
}

function rowY(row: number): number {
  return TOP_MARGIN + ROW_HEIGHT * (1 + row);
}

export function sequenceDiagram(
  lanes: readonly string[],
  arrows: readonly DiagramArrow[],
  notes: readonly DiagramNote[],
): Markup {
  const events = [...arrows, ...notes];
  // A message leaves from its sender's last event at that time, so that no reply points upward.
  const departures = new Map<string, number>();
  const drawn: Content[] = [];
  const times = [...arrows.map(({ sentMs }) => sentMs), ...events.map(({ atMs }) => atMs)];
  const firstRows = new Map<number, number>();
  let row = 0;
  let nextTickRow = 0;
  for (const ms of [...new Set(times)].sort((a, b) => a - b)) {
    firstRows.set(ms, row);
    if (row >= nextTickRow) {
      drawn.push(drawText(`${Number(ms.toFixed(3))} ms`, 4, row, '#64748b'));
      nextTickRow = row + ROWS_PER_TICK;
    }
    const simultaneous = events.filter(({ atMs }) => atMs === ms);
    if (simultaneous.length === 0) row++;
    for (const event of simultaneous) {
      if ('lane' in event) drawn.push(drawNote(event, row));
      else {
        const { from, sentMs } = event;
        const sentRow = departures.get(`${from} ${sentMs}`) ?? firstRows.get(sentMs) ?? row;
        drawn.push(drawArrow(event, sentRow, row));
      }
      departures.set(`${'lane' in event ? event.lane : event.to} ${ms}`, row++);
    }
  }
  const width = LEFT_MARGIN + LANE_WIDTH * lanes.length + RIGHT_MARGIN;
  const height = rowY(row + 1);
  const size = { viewBox: `0 0 ${width} ${height}`, width };
  // The arrows that cross a text end below it, so they are painted first.
  drawn.reverse();
  const content = [arrowTip, lanes.map((name, lane) => drawLane(name, laneX(lane), height)), drawn];
  const description = { role: 'img', 'aria-label': 'messages between the members' };
  return tag('svg.lamport', content, { ...size, ...description });
}

const tipShape = { viewBox: '0 0 8 8', refX: 7, refY: 4, markerWidth: 6, markerHeight: 6 };
const tipPath = html`<path d="M0 0 8 4 0 8z" fill="context-stroke" />`;
const arrowTip = tag('defs', tag('marker', tipPath, { id: 'tip', ...tipShape, orient: 'auto' }));

function drawLane(name: string, x: number, height: number): Markup {
  return html`<text x="${x}" y="18" text-anchor="middle" font-weight="600">${name}</text>
    <line x1="${x}" x2="${x}" y1="${TOP_MARGIN - 8}" y2="${height}" stroke="#cbd5e1" />`;
}

function drawText(text: string, x: number, row: number, fill: string, anchor = 'start'): Markup {
  const place = { x, y: rowY(row) + 3, 'text-anchor': anchor };
  const halo = { stroke: '#fff', 'stroke-width': 3, 'paint-order': 'stroke' };
  return tag('text', text, { ...place, 'font-size': 9, fill, ...halo });
}

/** Draws an arrow, with its label beyond its tip. */
function drawArrow(arrow: DiagramArrow, sentRow: number, row: number): Markup {
  const { from, to, label, title, colour, isDropped } = arrow;
  // The arrow of a dropped message ends halfway.
  const endX = laneX(isDropped ? (from + to) / 2 : to);
  const ends = { x1: laneX(from), y1: rowY(sentRow), x2: endX, y2: rowY(row) };
  const stroke = { 'stroke-width': 1.3, 'stroke-dasharray': isDropped ? '3 3' : 'none' };
  const line = tag('line', '', { ...ends, stroke: colour, ...stroke, 'marker-end': 'url(#tip)' });
  const [x, anchor] = to < from ? [endX - 4, 'end'] : [endX + 4, 'start'];
  return tag('g', [tag('title', title), line, drawText(label, x, row, colour, anchor)]);
}

function drawNote({ lane, text }: DiagramNote, row: number): Content {
  const dot = html`<circle cx="${laneX(lane)}" cy="${rowY(row)}" r="2.5" fill="#111827" />`;
  return [dot, drawText(text, laneX(lane) + 5, row, '#111827')];
}
