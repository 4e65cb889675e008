/**
 * Takes the README's screenshot: `npm run bench -- screenshot RUN_DIR [FILE]`. RUN_DIR is a stored
 * run of `crucible verify etcd --quick` on etcd 3.7.5; FILE defaults to docs/images/report.png.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { readRun } from '../reports';
import { publicScreenshot } from './screenshot/publicScreenshot';

const FILE_DEFAULT = join(__dirname, '..', 'docs', 'images', 'report.png');

async function main([directory, file = FILE_DEFAULT]: readonly string[]): Promise<void> {
  if (directory === undefined) {
    process.stderr.write('usage: npm run bench -- screenshot RUN_DIR [FILE]\n');
    process.exitCode = 64;
    return;
  }
  const { png } = await publicScreenshot(await readRun(directory));
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, png);
  process.stdout.write(`${file}: ${Math.ceil(png.length / 1_000)} KB\n`);
}

main(process.argv.slice(2)).catch((error: Error) => {
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
});
