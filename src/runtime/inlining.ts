/**
 * Lets V8's optimizing compiler inline less, for the whole process.
 *
 * A member's time is spread over hundreds of functions, the longest of which take about a percent
 * of it. Compiling each with all that it calls costs more than the calls that it saves.
 */
import { setFlagsFromString } from 'node:v8';

/** About a quarter of V8's own limits. */
export function inlineLess(): void {
  setFlagsFromString('--max-inlined-bytecode-size=120');
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=200');
}
