/** Renders a trace as text: one line per event, and one column per member with its state. */
import { messageTypes, type MessageType } from '../../reference/raft/types';
import { faultKinds } from '../plan/faults';
import { TraceKind, type TraceRecord } from './trace';
import { UNRECORDED, NO_KEY, operationKinds, outcomeNames } from './callFields';

const roleLetters = ['F', 'p', 'C', 'L'] as const;
const COLUMN_WIDTH = 19;
/** Response types that grant a vote unless they are rejections. */
const voteResponses: ReadonlySet<MessageType> = new Set(['voteResponse', 'preVoteResponse']);

/** Renders the last `linesMax` records as lines under a header. */
export function renderColumns(
  records: readonly TraceRecord[],
  members: number,
  linesMax = 200,
): string {
  const states: string[] = Array.from({ length: members }, () => '');
  const lines: string[] = [];
  records.forEach((record, i) => {
    const text = describeRecord(record);
    updateState(states, record);
    if (i < records.length - linesMax || text === undefined) return;
    lines.push(line(record, states, text));
  });
  const names = Array.from({ length: members }, (_, i) => `n${i + 1}`.padEnd(COLUMN_WIDTH));
  const header =
    `${'time s'.padStart(11)} ${'event'.padStart(8)}  ${names.join('')} what\n` +
    `${' '.repeat(22)}(role term:commit/last applied)`;
  return [header, ...lines].join('\n');
}

function line(record: TraceRecord, states: readonly string[], text: string): string {
  const cells = states.map((state, i) =>
    (i + 1 === record.member ? `[${state || ' '}]` : ' ·').padEnd(COLUMN_WIDTH),
  );
  const time = (record.timeUs / 1e6).toFixed(6).padStart(11);
  return `${time} ${String(record.event).padStart(8)}  ${cells.join('')} ${text}`;
}

function updateState(states: string[], record: TraceRecord): void {
  const { kind, member, a, b, c, d, e } = record;
  if (kind === TraceKind.state) {
    states[member - 1] = `${roleLetters[a]} ${b}:${c}/${d} ${e}`;
  } else if (kind === TraceKind.crash) {
    states[member - 1] = 'down';
  }
}

/** Describes a record in words; undefined for records that are not shown. */
export function describeRecord(record: TraceRecord): string | undefined {
  const { kind, member, a, b, c, d, e, f, g } = record;
  switch (kind) {
    case TraceKind.deliver:
    case TraceKind.drop: {
      const type = messageTypes[b >> 1]!;
      const verdict = (b & 1) === 1 ? ' REJECTED' : voteResponses.has(type) ? ' GRANTED' : '';
      const lostNote = kind === TraceKind.drop ? ' (never arrives)' : '';
      return (
        `n${a} -> n${member} ${type}${verdict} term ${c} index ${d}/${g} commit ${e}` +
        `${f > 0 ? ` +${f} entries` : ''}${lostNote}`
      );
    }
    case TraceKind.chunk:
      return `n${a} -> n${member} snapshot ${b}, ${d} bytes at ${c}`;
    case TraceKind.state:
      return `n${member} is ${roleLetters[a]}, term ${b}, commit ${c} of ${d}, applied ${e}`;
    case TraceKind.crash:
      return a === 1 ? `n${member} is killed` : `n${member} loses power`;
    case TraceKind.restart:
      return `n${member} starts`;
    case TraceKind.fault:
    case TraceKind.heal:
      return `${kind === TraceKind.heal ? 'end of' : 'FAULT'} ${faultKinds[a]} ${targets(b)}`;
    case TraceKind.invoke:
      return `process ${a} sends n${member} ${describeCall(record)}`;
    case TraceKind.complete:
      return `process ${a} gets ${outcomeNames[d - 1]} for ${describeCall(record)}`;
    case TraceKind.watch:
      return `watcher ${a} gets revision ${b} at n${member}, ${c} events`;
    case TraceKind.write:
      return `n${member} writes ${describeWork(record)}`;
    case TraceKind.synced:
      return `n${member} has on disk: term ${a}, log up to entry ${b}`;
    case TraceKind.timer:
    case TraceKind.turn:
    case TraceKind.sync:
      return undefined;
  }
}

function describeCall({ b: kind, c: key, e: id }: TraceRecord): string {
  const keyText = key === NO_KEY ? '' : ` k${key}`;
  return `${operationKinds[kind]}${keyText}${id === UNRECORDED ? '' : ` (operation ${id})`}`;
}

/** Describes one log write: a snapshot, entries, and the term with its vote. */
function describeWork({ a, b, c, d, e, f }: TraceRecord): string {
  const parts = [
    f > 0 && `a snapshot up to entry ${f} in place of its log`,
    b > 0 && `${b === 1 ? `entry ${a}` : `entries ${a} to ${a + b - 1}`} (last of term ${c})`,
    d > 0 && `term ${d}, ${e > 0 ? `vote for n${e}` : 'no vote'}`,
  ];
  return parts.filter((part) => part !== false).join(', ');
}

function targets(mask: number): string {
  const names: string[] = [];
  for (let id = 1; id < 31; id++) if ((mask & (1 << id)) !== 0) names.push(`n${id}`);
  return names.join(' ');
}
