/** An invariant that is never constructed checks nothing, and the compiler would not notice. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const read = (file: string): string => readFileSync(join(__dirname, file), 'utf8');

it('the simulator constructs every invariant of this folder', () => {
  const declared = readdirSync(__dirname)
    .filter((file) => !file.endsWith('.test.ts'))
    .flatMap((file) => read(file).match(/(?<=^export class )\w+(?= implements Invariant)/gm) ?? []);
  const constructors = read('../cluster/invariantSet.ts') + read('../world.ts');
  expect(declared).toContain('ElectionSafety');
  expect(declared.filter((name) => !constructors.includes(`new ${name}(`))).toEqual([]);
});
