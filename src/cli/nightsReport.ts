/** What `report` and `nightly` share in their report of a folder of nights. */
import type { NightsOptions } from '../../reports/nights/writeNights';
import { shellWord } from '../base/helpers/shell';
import { columnsOf, fitLines } from '../base/helpers/wrap';
import { decideWith, type KnownFile } from './knownOptions';

/** Returns the options that excuse the known failures, and say how to accept more. */
export function knownOptionsOf(folder: string, known: KnownFile | undefined): NightsOptions {
  return {
    mark: (run) => (known ? decideWith(run, known) : run),
    acceptCommand:
      `npx crucible report ${shellWord(folder)} ` +
      `--known ${shellWord(known?.path ?? 'known.yaml')} --update-known`,
  };
}

/** Wraps the prose of the Markdown summary. Code blocks, tables and headings need whole lines. */
export function wrappedSummary(markdown: string): string {
  return markdown.replaceAll(/^ *(`{3,})[^]*?^ *\1$|^[#|].*|(.+)/gm, (match, _, prose?: string) =>
    prose === undefined ? match : fitLines(prose, columnsOf(process.stdout)),
  );
}
