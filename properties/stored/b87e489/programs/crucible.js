// Runs the installed command, as a user's script would.
const { spawnSync } = require('node:child_process');
const { dirname, join } = require('node:path');

const manifest = require.resolve('raft-crucible/package.json');
const program = join(dirname(manifest), require(manifest).bin.crucible);

exports.crucible = (args, input) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [program, ...args], {
    input,
    encoding: 'utf8',
  });
  return { status, stdout, output: stdout + stderr };
};
