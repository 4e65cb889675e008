/** Divides a long operation into phases, by the file calls that prove it to be running. */
import type { FileCall } from '../../../cluster/targets/intercepted';

/** The Raft log is written for every request, so its calls say nothing about an operation. */
const LOG_FILE = /\b(?:wal|log)\b/i;

export const isLogCall = ({ file }: Pick<FileCall, 'file'>): boolean => LOG_FILE.test(file);
export const createsFile = (call: FileCall): boolean => call.call === 'create' && !isLogCall(call);

/** Counts the phases of an operation. Equal calls in a row, as for one long copy, are one phase. */
export class Phases {
  count = 0;
  private hasBegun = false;
  private last = '';

  constructor(private readonly begins: (call: FileCall) => boolean) {}

  /** Takes the member's next call, and returns whether it begins a phase. */
  add(call: FileCall): boolean {
    const phase = `${call.call} ${call.file}`;
    this.hasBegun ||= this.begins(call);
    if (!this.hasBegun || isLogCall(call) || phase === this.last) return false;
    this.last = phase;
    this.count += 1;
    return true;
  }
}
