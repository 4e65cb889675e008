/**
 * Parses the YAML of a cluster file, keeping values as they were typed. YAML itself would read
 * `3.10` as 3.1, `0700` as 700, and the placeholder `{port}` as a mapping.
 */
import { parseDocument, Scalar, visit } from 'yaml';

const PLACEHOLDER_AT_START = /(?:^\s*-|:|[[,])\s*\{[A-Za-z][\w.-]*\}/;

/** @throws Error if the text is not valid YAML. */
export function parseAsTyped(text: string): unknown {
  const document = parseDocument(text);
  const [error] = document.errors;
  if (error !== undefined) {
    const line = text.split('\n')[(error.linePos?.[0].line ?? 0) - 1] ?? '';
    const advice = PLACEHOLDER_AT_START.test(line)
      ? 'put a value with a placeholder in quotes: '
      : '';
    throw new Error(advice + error.message);
  }
  visit(document, {
    Scalar(position, node, path) {
      // The path leads from the document through its mapping to the pair of a top-level field.
      const isEmptyField = node.value === null && position === 'value' && path.length === 3;
      if (!isEmptyField) node.value = node.source ?? node.value;
    },
    Map(position, { flow, items, range }) {
      const isPlaceholder = flow === true && items.length === 1 && items[0]!.value === null;
      if (!isPlaceholder || typeof position !== 'number') return undefined;
      return new Scalar(text.slice(range![0], range![1]));
    },
  });
  return document.toJS();
}
