/** Writes the cluster file of an unusual or a generated store. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { buildSync } from 'esbuild';
import { shellWord } from '../../../src/base/helpers/shell';

/** `store` is as for `memberMain.ts`. Each case starts members, so their code is bundled first. */
export function clusterFileOf(store: string, directory: string): string {
  const place = join(directory, store.replaceAll(/\W/g, '-'));
  buildSync({
    entryPoints: [join(__dirname, 'memberMain.ts')],
    outfile: `${place}.cjs`,
    bundle: true,
    platform: 'node',
    target: 'node26',
    define: { __dirname: JSON.stringify(__dirname) },
  });
  const program = [process.execPath, `${place}.cjs`, store].map(shellWord).join(' ');
  const command = `${program} {port} {ports.inner} {data}/store`;
  writeFileSync(`${place}.yaml`, JSON.stringify({ name: 'altered', ports: ['inner'], command }));
  return `${place}.yaml`;
}
