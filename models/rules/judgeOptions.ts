/**
 * Parses the `judge` options in a history's meta line, which specify the checks to run on it.
 *
 * Without them (older versions, other tools), the checks are chosen from the operations. Invalid
 * options are an error, because falling back to a default could make a failing history pass.
 */

import { formatValue, type HistoryMeta } from '../../src/history';
import { ruleNames, type RuleName } from './catalogue';
import type { RunMetadata } from './subject';

export interface JudgeOptions extends RunMetadata {
  /** The rules to check, in the order of their results. */
  readonly rules: readonly RuleName[];
  /** Name of the model that checks values only. */
  readonly valueModel?: string;
  /** Name of the stricter model, which also checks the revision of each response. */
  readonly revisionModel?: string;
  /** If set, the reason why revisions may have gaps (e.g. other writers); skips `revisionModel`. */
  readonly revisionGaps?: string;
}

/** The `judge` options in the meta line of a history are invalid. */
export class JudgeOptionsError extends Error {
  constructor(field: string, expected: string, value: unknown) {
    super(`"${field}" in the meta line must be ${expected}, got ${formatValue(value)}`);
    this.name = 'JudgeOptionsError';
  }
}

type FieldType = readonly [expected: string, isValid: (value: unknown) => boolean];

const stringType: FieldType = ['a string', (value) => typeof value === 'string'];
const numberType: FieldType = [
  'a non-negative number',
  (value) => typeof value === 'number' && Number.isFinite(value) && value >= 0,
];
const isStringList = (value: unknown): boolean =>
  Array.isArray(value) && value.every((item) => typeof item === 'string');
const stringList: FieldType = ['a list of strings', isStringList];

const fieldTypes: Readonly<Record<keyof JudgeOptions, FieldType>> = {
  rules: [
    `a list of ${ruleNames.join(', ')}`,
    (value) =>
      isStringList(value) && (value as RuleName[]).every((item) => ruleNames.includes(item)),
  ],
  valueModel: stringType,
  revisionModel: stringType,
  revisionGaps: stringType,
  keys: stringList,
  openWatches: stringList,
  firstFinalProcess: numberType,
  faults: numberType,
  leaseOutliveMsMax: numberType,
  readUpTo: numberType,
  hasWholePast: ['true or false', (value) => typeof value === 'boolean'],
};
const fields = Object.entries(fieldTypes);

/** Parses the options in a meta line, if any. @throws JudgeOptionsError if they are invalid. */
export function parseJudgeOptions({ judge }: HistoryMeta): JudgeOptions | undefined {
  if (judge === undefined) return undefined;
  if (typeof judge !== 'object' || judge === null || Array.isArray(judge)) {
    throw new JudgeOptionsError('judge', 'an object', judge);
  }
  const options = judge as Readonly<Record<string, unknown>>;
  for (const [field, [expected, isValid]] of fields) {
    const value = options[field];
    const isMissing = value === undefined && field !== 'rules';
    if (!isMissing && !isValid(value))
      throw new JudgeOptionsError(`judge.${field}`, expected, value);
  }
  return options as unknown as JudgeOptions;
}
