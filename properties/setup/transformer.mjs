/**
 * ts-jest, with a shortcut for the files that `precompile.mjs` has translated. Test files, whose
 * `jest.mock` calls must be hoisted, and files that have changed since then go through ts-jest.
 */
import { TsJestTransformer } from 'ts-jest';

import { precompiled } from './precompile.mjs';

export default {
  createTransformer(options) {
    const tsJest = new TsJestTransformer(options);
    return {
      getCacheKey: (text, path, jestOptions) => tsJest.getCacheKey(text, path, jestOptions),
      process: (text, path, jestOptions) =>
        precompiled(text, path) ?? tsJest.process(text, path, jestOptions),
    };
  },
};
