/**
 * The fleet's canary: a preloaded module that plants a known bug in the reference store, which the
 * simulator must find. It patches the compiled file in memory and changes nothing on disk.
 *
 * The bug: term and vote are not synced, so after a power failure a member can vote twice.
 */
import Module from 'node:module';
import { join } from 'node:path';

/** Path suffix of the file to patch. It omits `reference`, which older builds do not have. */
const PATCHED_FILE = join('raft', 'node.js');
const ORIGINAL_CODE = 'const sync = voteChanged || ';
const PATCHED_CODE = 'const sync = ';

interface Compiler {
  _compile(this: unknown, content: string, filename: string, ...rest: unknown[]): unknown;
}

const compiler = Module.prototype as unknown as Compiler;
// oxlint-disable-next-line typescript/unbound-method -- called with its object below
const compile = compiler._compile;
compiler._compile = function (content, filename, ...rest) {
  if (!filename.endsWith(PATCHED_FILE)) return compile.call(this, content, filename, ...rest);
  const [before, after, ...others] = content.split(ORIGINAL_CODE);
  // Throw if the bug cannot be planted, so that the self-test counts as inconclusive.
  if (after === undefined || others.length > 0) {
    throw new Error(`cannot plant the canary's bug in ${filename}`);
  }
  return compile.call(this, `${before}${PATCHED_CODE}${after}`, filename, ...rest);
};
