/** The version of this package. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageDirectory as packageRoot } from '../../reports/packageDirectory';

export { packageRoot };

export function packageVersion(): string {
  const text = readFileSync(join(packageRoot(), 'package.json'), 'utf8');
  return (JSON.parse(text) as { version: string }).version;
}
