/** Writes and prints the report of a folder of nights, for `report` and `nightly`. */
import { readFileSync } from 'node:fs';

import { writeNights } from '../../reports';
import type { NightsDocuments, NightsOptions } from '../../reports/nights/writeNights';
import { shellWord } from '../base/helpers/shell';
import { columnsOf, fitLines } from '../base/helpers/wrap';
import { decideWith, type KnownFile } from './knownOptions';

export function writeNightsWith(
  folder: string,
  { known, ...options }: NightsOptions & { readonly known: KnownFile | undefined },
): NightsDocuments | undefined {
  return writeNights(folder, {
    ...options,
    mark: (run) => (known ? decideWith(run, known) : run),
    acceptCommand:
      `npx crucible report ${shellWord(folder)} ` +
      `--known ${shellWord(known?.path ?? 'known.yaml')} --update-known`,
  });
}

/** Wraps the prose of the Markdown summary. Code blocks, tables and headings need whole lines. */
export function nightsSummary(paths: NightsDocuments['paths']): string {
  return readFileSync(paths['summary.md'], 'utf8').replaceAll(
    /^ *(`{3,})[^]*?^ *\1$|^[#|].*|(.+)/gm,
    (match, _, prose?: string) =>
      prose === undefined ? match : fitLines(prose, columnsOf(process.stdout)),
  );
}
