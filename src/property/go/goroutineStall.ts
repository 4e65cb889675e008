/** The fault `stall`: one goroutine of a node is not scheduled for a while, and the rest go on. */

import fc from 'fast-check';

import type { OwnFault } from '../faults';
import { TestMistake } from '../testMistake';
import type { GoCluster } from './cluster';

interface Stall {
  /** Counts modulo the size of the cluster, which a plan may draw. */
  readonly node: number;
  /** The goroutine is the one that wakes up as this one from now, counted from 1. */
  readonly wakeUp: number;
  /** Whether the end of a system call counts, beside channels, locks, timers and new goroutines. */
  readonly countsIo?: boolean;
}

/** Small numbers suit a node with few goroutines, and large ones reach the end of a long chain. */
const wakeUpRanges = [2, 6, 24];

function processOf({ processes }: GoCluster, stall: Stall | null): GoCluster['processes'][0] {
  const process = stall && processes[stall.node % processes.length];
  if (process && Number.isInteger(stall.wakeUp) && stall.wakeUp > 0) return process;
  const example = '{ node: 0, wakeUp: 1 }';
  throw new TestMistake(
    `the fault "stall" needs an argument such as ${example}, got ${JSON.stringify(stall)}`,
  );
}

export function goroutineStall(count: number): OwnFault<GoCluster> {
  const wakeUp = fc.oneof(...wakeUpRanges.map((max) => fc.integer({ min: 1, max })));
  const fields = { node: fc.nat(count - 1), wakeUp, countsIo: fc.constantFrom(false, false, true) };
  return {
    argument: fc.noBias(fc.record(fields, { noNullPrototype: true })),
    inject: (cluster, stall: Stall) =>
      processOf(cluster, stall).stallGoroutine(stall.wakeUp, stall.countsIo),
    heal: (cluster, stall: Stall) => processOf(cluster, stall).releaseGoroutine(),
  };
}
