/**
 * Encodes a history for the HTML page as numeric columns and a table of strings.
 *
 * 100,000 operations as JSON objects would be tens of megabytes and slow to parse. Here each field
 * is one typed array in invocation order. The arrays are concatenated, little endian, compressed
 * and base64-encoded. The page (`page/data.js`) reads exactly this layout:
 *
 *   start     u32[n]  microseconds since the previous operation's call (first: since zero)
 *   duration  u32[n]  microseconds, 0xffffffff when it never returned
 *   id        u32[n]
 *   process   u32[n]
 *   member    u16[n]  index into `members`
 *   lane      u16[n]  the row in the timeline
 *   function  u8[n]   index into `functions`
 *   outcome   u8[n]   0 ok, 1 fail, 2 info
 *
 * The widest columns come first, so that every array is aligned to its element size. The strings
 * are compressed too: two lines per operation (request and response).
 */
import { deflateSync } from 'node:zlib';

import type { Operation, Outcome } from '../../../src/history';
import { describeCompletion, describeInvocation } from '../../result/describe';

export interface Columns {
  readonly count: number;
  readonly laneCount: number;
  readonly functions: readonly string[];
  readonly members: readonly string[];
  /** The numeric columns as typed arrays, compressed with zlib and base64-encoded. */
  readonly numbers: string;
  /** The request and response texts as UTF-8 lines, compressed with zlib and base64-encoded. */
  readonly texts: string;
}

const outcomes: Readonly<Record<Outcome, number>> = { ok: 0, fail: 1, info: 2 };
const U32_MAX = 0xffff_ffff;
const U16_MAX = 0xffff;

/** Assigns numbers to strings in the order of their first appearance. */
function numberOf(numbers: Map<string, number>, name: string): number {
  if (!numbers.has(name)) numbers.set(name, numbers.size);
  return numbers.get(name)!;
}

/**
 * Returns the timeline row of each operation. After an indeterminate operation, a client continues
 * under a new process number, so a new process takes over the row of a finished process. The
 * timeline therefore has one row per client rather than one per process.
 */
export function lanesOf(operations: readonly Operation[]): readonly number[] {
  const lastCall = new Map<number, number>();
  operations.forEach(({ process }, i) => lastCall.set(process, i));
  const laneOfProcess = new Map<number, number>();
  const freeLanes: number[] = [];
  let laneCount = 0;
  return operations.map(({ process, outcome }, i) => {
    let lane = laneOfProcess.get(process);
    if (lane === undefined) {
      lane = freeLanes.length > 0 ? freeLanes.shift()! : laneCount++;
      laneOfProcess.set(process, lane);
    }
    // Free the row only if the process ended with an indeterminate operation; else it may resume.
    if (lastCall.get(process) === i && outcome === 'info') freeLanes.push(lane);
    return lane;
  });
}

export function encodeColumns(operations: readonly Operation[]): Columns {
  const n = operations.length;
  const lanes = lanesOf(operations);
  const functions = new Map<string, number>();
  const members = new Map<string, number>();
  const uint32Columns = new Uint32Array(4 * n);
  const uint16Columns = new Uint16Array(2 * n);
  const uint8Columns = new Uint8Array(2 * n);
  const texts: string[] = [];
  let previousUs = 0;
  operations.forEach((operation, i) => {
    const startUs = Math.max(previousUs, Math.round(operation.call / 1_000));
    const durationUs = Math.round((operation.return - operation.call) / 1_000);
    uint32Columns[i] = startUs - previousUs;
    uint32Columns[n + i] = Math.min(durationUs, U32_MAX);
    uint32Columns[2 * n + i] = operation.id;
    uint32Columns[3 * n + i] = operation.process;
    uint16Columns[i] = Math.min(numberOf(members, operation.member ?? ''), U16_MAX);
    uint16Columns[n + i] = Math.min(lanes[i]!, U16_MAX);
    uint8Columns[i] = numberOf(functions, operation.f);
    uint8Columns[n + i] = outcomes[operation.outcome];
    texts.push(oneLine(describeInvocation(operation)), oneLine(describeCompletion(operation)));
    previousUs = startUs;
  });
  const parts = [uint32Columns, uint16Columns, uint8Columns].map((one) => Buffer.from(one.buffer));
  return {
    count: n,
    laneCount: lanes.reduce((count, lane) => Math.max(count, lane + 1), 0),
    functions: [...functions.keys()],
    members: [...members.keys()],
    numbers: deflateSync(Buffer.concat(parts)).toString('base64'),
    texts: deflateSync(Buffer.from(texts.join('\n'))).toString('base64'),
  };
}

function oneLine(text: string): string {
  return text.replaceAll(/[\r\n]+/g, ' ');
}
