/** Converts a dependency that is only an ES module, since Jest's `require` cannot load one. */
import { transformSync } from 'esbuild';

export default {
  process: (text, path) =>
    transformSync(text, { format: 'cjs', sourcefile: path, sourcemap: true }),
};
