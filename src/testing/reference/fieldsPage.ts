/** Generates docs/internals/response-fields.md from the table of checks for response fields. */
import {
  innerFields,
  responseFields,
  type FieldCheck,
} from '../../../chaos/plans/execute/checking/responseFields';
import { groupBy } from '../../base/helpers/lists';
import { capitalized } from '../../base/helpers/words';
import { codeList, page, table } from './markdown';

type Field = readonly [name: string, check: FieldCheck];

const fields = Object.entries({ ...responseFields, ...innerFields }).flatMap(([message, checks]) =>
  Object.entries(checks as Record<string, FieldCheck>).map(([field, check]): Field => [
    `${capitalized(message)}.${field}`,
    check,
  ]),
);

/** Lists the fields for which `textOf` returns a text, with one row for each text. */
function fieldTable(heading: string, textOf: (check: FieldCheck) => string | undefined): string {
  const rows = [...groupBy(fields, ([, check]) => textOf(check))].flatMap(([text, group]) =>
    text === undefined ? [] : [[codeList(group.map(([name]) => name)), capitalized(text)]],
  );
  return table(['Fields', heading], rows);
}

export function fieldsPage(): string {
  return page('Fields of responses', 'fieldsPage', [
    '[`explore`](../ci/explore.md) checks the fields of every response as follows. With ' +
      '`--profile kubernetes` and on a live cluster, only the model applies.',
    fieldTable('Checked by', (check) => ('by' in check ? check.by : undefined)),
    fieldTable('Must be', (check) => ('must' in check ? check.must : undefined)),
    fieldTable('Not checked, because', (check) =>
      'unchecked' in check ? check.unchecked : undefined,
    ),
  ]);
}
