/** Replaces the entries of known.yaml that accept more than the failures that a run has seen. */
import { isMap, isScalar, isSeq, type Node } from 'yaml';

import { listed } from '../../../src/base/helpers/words';
import { separateCauses } from '../diagnose';
import {
  matchesIn,
  wideMatchIn,
  withoutKnownMarks,
  type KnownFailure,
  type MarkableReport,
} from './knownFailures';
import { readKnownFile } from './knownFile';
import { fieldsOf, joinedEntries, yamlScalar } from './knownLines';
import { canonicalName } from './knownNames';

export interface Narrowing {
  readonly text: string;
  /** The entries that the text still lacks, because one wide entry has become several. */
  readonly added: readonly KnownFailure[];
  readonly messages: readonly string[];
}

/** One name in one entry, and an entry for a failure that it has accepted. */
interface Use {
  readonly entry: KnownFailure;
  readonly name: string;
  /** Missing if the failure has exactly this name, which must therefore stay. */
  readonly narrow?: KnownFailure;
}

interface Edit {
  readonly node: Node;
  readonly text: string;
}

export function narrowed(text: string, runs: readonly MarkableReport[], today: string): Narrowing {
  const { document, entries } = readKnownFile(text);
  const items = isSeq(document.contents) ? document.contents.items : [];
  const uses = runs.flatMap((run) => usesIn(run, entries, today));
  const edits: Edit[] = [];
  const added: KnownFailure[] = [];
  const messages: string[] = [];
  const keyOf = ({ entry, name }: Use): string => `${entries.indexOf(entry)} ${name}`;
  for (const own of Map.groupBy(uses, keyOf).values()) {
    const { entry, name } = own[0]!;
    const byName = Map.groupBy(
      own.flatMap(({ narrow }) => narrow ?? []),
      ({ finding }) => finding,
    );
    const [first, ...others] = [...byName.values()].flatMap((same) => joinedEntries(same).entries);
    if (first === undefined) continue;
    const mayReplace = own.every(({ narrow }) => narrow !== undefined);
    const edit = mayReplace && editOf(text, items[entries.indexOf(entry)] as Node, name, first);
    if (edit) edits.push(edit);
    added.push(...(edit ? others : [first, ...others]));
    const names = listed([...byName.keys()].map(String), Infinity);
    messages.push(edit ? `narrowed ${name} to ${names}` : `added ${names}, beside ${name}`);
  }
  for (const { node, text: own } of edits.sort((a, b) => b.node.range![0] - a.node.range![0]))
    text = text.slice(0, node.range![0]) + own + text.slice(node.range![1]);
  return { text, added, messages };
}

function usesIn(given: MarkableReport, known: readonly KnownFailure[], today: string): Use[] {
  const run = withoutKnownMarks({ ...given, startedAt: today });
  const matches = matchesIn(run, known);
  return separateCauses(run).flatMap(({ properties, entries }) =>
    properties.flatMap((result): Use[] => {
      const wide = wideMatchIn(matches.get(result)!, today);
      if (wide === undefined || entries.length === 0)
        return matches.get(result)!.filter(({ isWide }) => !isWide);
      return entries.map((own) => {
        const { reason, until = own.until, target } = wide.entry;
        return { ...wide, narrow: { ...own, reason, until, target } };
      });
    }),
  );
}

/** Changes only the name, so that comments stay. Returns nothing for a node that others share. */
function editOf(text: string, item: Node, name: string, narrow: KnownFailure): Edit | undefined {
  if (item.anchor !== undefined) return undefined;
  if (isScalar(item)) return { node: item, text: `{ ${fieldsOf(narrow).join(', ')} }` };
  if (!isMap(item)) return undefined;
  const { finding, size, allocations } = narrow;
  const hasName = (node: unknown): boolean =>
    isScalar(node) && node.anchor === undefined && canonicalName(String(node.value)) === name;
  const { key, value } = item.items.find((pair) => String(pair.key) === 'finding') ?? {};
  if (!hasName(value)) {
    const also = item.get('also');
    const node = isSeq(also) && size === undefined ? also.items.find(hasName) : undefined;
    return node ? { node: node as Node, text: yamlScalar(finding!) } : undefined;
  }
  const [keyStart] = (key as Node).range!;
  const column = keyStart - text.lastIndexOf('\n', keyStart) - 1;
  const lineBreak = text.includes('\r\n') ? '\r\n' : '\n';
  const separator = item.flow ? ', ' : lineBreak + ' '.repeat(column);
  const fields = [yamlScalar(finding!), ...fieldsOf({ size, allocations })];
  return { node: value as Node, text: fields.join(separator) };
}
