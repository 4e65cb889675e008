import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { packageDirectory } from '../../../reports';
import { excuseReasons } from '../../../reports/result/excuses';
import { capitalized } from '../../base/helpers/words';
import { expectGeneratedPage } from '../generatedPage';

const PAGE = 'docs/reference/comparisons.md';
const HEADER = '| `excuse.reason` | Meaning |\n|---|---|\n';

it(`${PAGE} lists every reason for an excuse`, () => {
  const [before, rest] = readFileSync(join(packageDirectory(), PAGE), 'utf8').split(HEADER);
  const rows = Object.entries(excuseReasons).map(
    ([reason, text]) => `| \`${reason}\` | ${capitalized(text)}. |\n`,
  );
  expectGeneratedPage(PAGE, before + HEADER + rows.join('') + rest!.replace(/^(?:\|.*\n)*/, ''));
});
