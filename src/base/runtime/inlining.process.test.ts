/** A member lowers the inlining limit after it has replayed its log, while V8 may be compiling. */
import { spawnSync } from 'node:child_process';

const terms = Array.from({ length: 14 }, (_, i) => `a.x * ${i + 2} + a.y`).join(' + ');
/** Each round makes a new caller hot, whose callees V8 inlines only with its default limits. */
const script = `
  const { setFlagsFromString } = require('node:v8');
  const { inlineLess } = require(${JSON.stringify(require.resolve('./inlining'))});
  for (let round = 0; round < 300; round += 1) {
    const callees = 'function g(a) { return ${terms} } function h(a) { return ${terms} }';
    const caller = new Function(callees + 'return (a) => g(a) + h(a) + ' + round)();
    for (let i = 0; i < 4000; i += 1) {
      caller({ x: i, y: 1 });
      if (i % 200 === 100) inlineLess();
      if (i % 200 !== 0) continue;
      setFlagsFromString('--max-inlined-bytecode-size=460');
      setFlagsFromString('--max-inlined-bytecode-size-cumulative=920');
    }
  }`;

it('lowering the inlining limit does not abort a compilation that is under way', () => {
  const args = ['-r', require.resolve('esbuild-register'), '-e', script];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
});
