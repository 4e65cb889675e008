/**
 * ts-jest, with a shortcut for the files that `precompile.mjs` has translated. Files whose calls of
 * Jest must be hoisted, and files that have changed since then go through ts-jest.
 */
import { TsJestTransformer } from 'ts-jest';

import { precompiled } from './precompile.mjs';

const HOISTED_CALL = /\b(?:mock|unmock|deepUnmock|enableAutomock|disableAutomock)\(/;

export default {
  createTransformer(options) {
    const tsJest = new TsJestTransformer(options);
    return {
      getCacheKey: (text, path, jestOptions) => tsJest.getCacheKey(text, path, jestOptions),
      process: (text, path, jestOptions) =>
        (HOISTED_CALL.test(text) ? undefined : precompiled(text, path)) ??
        tsJest.process(text, path, jestOptions),
    };
  },
};
