/** Defines suites that need a program on PATH. A missing program shows as a todo, not a pass. */
import { spawnSync } from 'node:child_process';

type Describe = (title: string, body: () => void) => void;

/** Returns `suite` if the program can be run, otherwise a `describe` that reports the skip. */
export function withProgram(suite: Describe, program: string, args: readonly string[]): Describe {
  const { error } = spawnSync(program, args);
  if (error === undefined) return suite;
  return (title) => suite(title, () => it.todo(`skipped: no ${program} on PATH`));
}
