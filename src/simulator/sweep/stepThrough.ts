/** Steps through a failed run with line commands, showing the members' states as a table. */
import { TraceKind, roleNames } from '../trace/trace';
import { describeRecord, type TraceRecord } from '..';

const COLUMN_WIDTH = 14;
const LABEL_WIDTH = 12;

export const STEP_HELP =
  'enter: next event, <n>: next n events, m<n>: until member n changes, e: to the end, ' +
  's: states, q: quit';

export class StepThrough {
  private readonly steps: readonly TraceRecord[];
  /** Each member's latest state or crash; undefined if the trace has shown neither yet. */
  private readonly states: (TraceRecord | undefined)[];
  private position = 0;

  constructor(records: readonly TraceRecord[], members: number) {
    this.steps = records.filter((record) => describeRecord(record) !== undefined);
    this.states = Array.from({ length: members });
  }

  get isOver(): boolean {
    return this.position >= this.steps.length;
  }

  /** Runs a command and returns its output; undefined means quit. */
  command(text: string): string | undefined {
    const input = text.trim();
    if (input === 'q') return undefined;
    if (input === 's') return this.table();
    if (input === 'e') return this.advance(Infinity, () => false);
    if (input === '') return this.advance(1, () => false);
    const member = /^m(\d+)$/.exec(input);
    if (member !== null) {
      const id = Number(member[1]);
      const before = this.states[id - 1];
      if (id < 1 || id > this.states.length) return `there is no member ${id}`;
      return this.advance(Infinity, () => this.states[id - 1] !== before);
    }
    const count = Number(input);
    if (Number.isSafeInteger(count) && count > 0) return this.advance(count, () => false);
    return `'${input}' is not a command; ${STEP_HELP}`;
  }

  private advance(count: number, shouldStop: () => boolean): string {
    const lines: string[] = [];
    for (let i = 0; i < count && !this.isOver; i++) {
      const record = this.steps[this.position++]!;
      const { kind, member } = record;
      if (kind === TraceKind.state || kind === TraceKind.crash) this.states[member - 1] = record;
      lines.push(this.line(record));
      if (shouldStop()) break;
    }
    if (lines.length === 0) return 'the run has ended';
    return [...lines, this.table()].join('\n');
  }

  private line(record: TraceRecord): string {
    const step = `${this.position}/${this.steps.length}`;
    const time = (record.timeUs / 1e6).toFixed(6);
    return `[${step}] ${time} s  event ${record.event}  ${describeRecord(record)!}`;
  }

  private table(): string {
    const columns = this.states.map((state, i) => [`n${i + 1}`, ...cellsOf(state)]);
    const rows = rowLabels.map((label, row) => {
      const cells = columns.map((column) => String(column[row] ?? '-').padEnd(COLUMN_WIDTH));
      return `  ${label.padEnd(LABEL_WIDTH)}${cells.join('')}`.trimEnd();
    });
    return rows.join('\n');
  }
}

const rowLabels = ['', 'role', 'term', 'log', 'committed', 'applied', 'revision'];

function cellsOf(state: TraceRecord | undefined): readonly (string | number)[] {
  if (state?.kind !== TraceKind.state) return [state === undefined ? 'unseen' : 'down'];
  const { a: role, b: term, c: committed, d: log, e: applied, f: revision } = state;
  return [roleNames[role]!, term, log, committed, applied, revision];
}
