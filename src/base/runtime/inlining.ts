/**
 * Reduces V8's inlining for the whole process. Members and clients spend their time in many
 * functions (at most about 1% each), so compiling them with their callees costs more than it saves.
 */
import { setFlagsFromString } from 'node:v8';

/**
 * Sets the total that one function may inline to about a quarter of V8's default. The limit for a
 * single callee must stay: V8 reads it twice in a compilation, and aborts the process if it shrank.
 */
export function inlineLess(): void {
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=200');
}
