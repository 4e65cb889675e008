// A TypeScript loader (`node --require`) for the helper processes of tests. It reuses the output of
// `precompile.mjs`, because starting esbuild costs several times as much as such a process does.
const { readFileSync } = require('node:fs');
const Module = require('node:module');

const { precompiled } = require('./precompile.mjs');

Module._extensions['.ts'] = (module, path) => {
  const text = readFileSync(path, 'utf8');
  const options = { loader: 'ts', format: 'cjs', target: 'node20', sourcefile: path };
  const { code } = precompiled(text, path) ?? require('esbuild').transformSync(text, options);
  module._compile(code, path);
};
