// Loaded into a member (`node --require`): it runs the single files, which a test can change.
const { dirname, join } = require('node:path');

const commands = join(dirname(process.argv[1]), 'commands');
const [single, bundle] = ['serve.js', 'serveBundle.js'].map((name) =>
  require.resolve(join(commands, name)),
);
require(single);
require.cache[bundle] = require.cache[single];
