import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { containerAbilities } from '../../../chaos/cluster/targets/abilities';
import { expectGeneratedPage } from '../generatedPage';
import { checksPage } from './checksPage';
import { ROOT } from './declarations';

const text = checksPage();
const missingFrom = (part: string, ids: readonly string[]): readonly string[] =>
  ids.filter((id) => !part.includes(`\`${id}\``));

it('docs/reference/checks.md is current', () => {
  expectGeneratedPage('docs/reference/checks.md', text);
});

it('the checks page names every rule that the sources define', () => {
  const folder = join(ROOT, 'models', 'rules');
  const ruleIds = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => /(?<!\.test)\.ts$/.test(file))
    .flatMap((file) => readFileSync(join(folder, file), 'utf8').match(/(?<= id: ')[\w-]+/g) ?? []);
  // Reports show the rule `agreement` as the member check `agree`.
  expect(missingFrom(text, ruleIds)).toEqual(['agreement']);
});

it('the checks page lists every capability that containers lack', () => {
  const [, capabilities = ''] = text.split(/### (?:Capabilities|Faults in property tests)/);
  expect(missingFrom(capabilities, [...containerAbilities({}).missing.keys()])).toEqual([]);
});
