/**
 * Forces a full garbage collection. V8 collects only on allocation, so an idle process would keep
 * the garbage from its last load, mostly request buffers.
 *
 * `--expose-gc` is set at run time and applies to new contexts, so no command-line flag is needed.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

let collect: (() => void) | undefined;

export function collectGarbage(): void {
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as () => void;
    setFlagsFromString('--no-expose-gc');
  }
  collect();
}
