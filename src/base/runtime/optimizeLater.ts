/**
 * Delays V8's optimizing compiler, for processes that often use under a second of CPU time.
 *
 * Checking a hundred small histories makes dozens of functions just hot enough to be optimized,
 * which takes longer than the work itself: 230 ms in all, against 123 ms. Long runs are optimized
 * milliseconds later. Other Node versions may not have the flag and would print an error.
 */

import { setFlagsFromString } from 'node:v8';

/** Bytes of bytecode that a function executes before it may be optimized. V8's default: 67,584. */
const INTERRUPT_BUDGET = 500_000;
const SUPPORTED_NODE_MAJOR = 20;

export function optimizeLater(): void {
  if (Number.parseInt(process.versions.node, 10) !== SUPPORTED_NODE_MAJOR) return;
  setFlagsFromString(`--interrupt-budget=${INTERRUPT_BUDGET}`);
}
