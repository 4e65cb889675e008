// Loaded into reference members with `node --require`. Applies DEFECT to every seventh put.
const nodePath = require('node:path');

require('../../../src/packaging/testing/unbundled.cjs');

const { prototype } = require(
  nodePath.join(nodePath.dirname(process.argv[1]), '../reference/server/assembly/memberBackend'),
).MemberBackend;
const { propose } = prototype;
let putCount = 0;
let lastResult;
let delayedPut;

prototype.propose = async function (command) {
  const submit = (entry) => propose.call(this, entry);
  if (command.kind !== 'put') return submit(command);
  const defect = ++putCount % 7 === 0 && lastResult ? process.env.DEFECT : undefined;
  if (defect === 'reorders') delayedPut = command;
  if (defect === 'loses' || defect === 'reorders') return lastResult;
  const extraPut = defect === 'doubles' ? command : delayedPut;
  delayedPut = undefined;
  const result = (lastResult = await submit(command));
  if (extraPut) await submit(extraPut);
  return result;
};
