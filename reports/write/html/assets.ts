/** Loads the styles, scripts and uPlot, which are inlined to make each page self-contained. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { packageDirectory } from '../../../src/base/runtime/packageDirectory';
import { type Content, htmlDocument } from './markup';

const IMPORT = /^import [^']*'\.\/(.+)';$/gm;

/** Concatenates files from the folder `page`. */
export function pageFiles(...names: readonly string[]): string {
  const folder = join(packageDirectory(), 'reports/write/page');
  return names.map((name) => readFileSync(join(folder, name), 'utf8')).join('\n');
}

/**
 * Joins modules of the folder `page` and all that they import into one module, so their top-level
 * names must differ.
 */
export function pageScript(...entries: readonly string[]): string {
  const included = new Set<string>();
  const include = (name: string): string => {
    if (included.has(name)) return '';
    included.add(name);
    return pageFiles(name).replaceAll(IMPORT, (_, imported: string) => include(imported));
  };
  return entries.map(include).join('\n');
}

export function pageStyle(): string {
  return pageFiles('page.css', 'states.css', 'causes.css');
}

/** Reads uPlot's script or style from the installed package. */
export function uPlotFile(name: string): string {
  return readFileSync(join(dirname(require.resolve('uplot')), name), 'utf8');
}

/** Renders a self-contained page without scripts, in the style of the reports. */
export function plainPage(title: string, ...body: readonly Content[]): string {
  return htmlDocument(title, pageFiles('page.css'), body);
}
