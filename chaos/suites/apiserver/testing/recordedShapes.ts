/**
 * The request shapes that real API servers were seen to send, with their default feature gates.
 * The folder `recordings` has a file for each release, which `shapes.process.test.ts` writes.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

const FOLDER = join(__dirname, 'recordings');

/** By release, such as `1.37.3`. */
export const recordings: ReadonlyMap<string, readonly string[]> = new Map(
  readdirSync(FOLDER).map((name) => [
    basename(name, '.txt'),
    readFileSync(join(FOLDER, name), 'utf8').trimEnd().split('\n'),
  ]),
);

export const kubernetesShapes: readonly string[] = [...new Set([...recordings.values()].flat())];

export function saveRecording(release: string, shapes: readonly string[]): void {
  writeFileSync(join(FOLDER, `${release}.txt`), `${shapes.join('\n')}\n`);
}
