// Preloaded into a member (`node --require`) so that it runs unbundled files that tests can patch.
const nodePath = require('node:path');

const commands = nodePath.join(nodePath.dirname(process.argv[1]), 'commands');
const [single, bundle] = ['serve.js', 'serveBundle.js'].map((name) =>
  require.resolve(nodePath.join(commands, name)),
);
require(single);
require.cache[bundle] = require.cache[single];
