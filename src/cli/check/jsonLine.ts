/** The output of `crucible check --json` for one history. Its fields are a stable interface. */

import type {
  Counterexample,
  Judgement,
  RuleResult,
  StricterResult,
  Verdict,
} from '../../../models';
import type { History } from '../../history';
import { historyFindings, type HistoryFinding } from './findings';

export interface CheckOutput {
  readonly file: string;
  readonly verdict: Verdict['verdict'];
  /** How the history was parsed: a few example operations, and the ignored fields. */
  readonly readAs?: string;
  readonly operations: number;
  readonly ms: number;
  readonly model: string;
  readonly nodes: number;
  readonly reason?: string | undefined;
  readonly explanation?: string;
  /** Ids of the operations that contradict each other. */
  readonly involved?: readonly number[];
  /** The keys whose operations are not linearizable. */
  readonly failedKeys?: readonly string[] | undefined;
  /** A minimal counterexample for each failed key, as operation ids. */
  readonly counterexamples?: readonly JsonCounterexample[] | undefined;
  /** One finding per defect, most severe first. */
  readonly findings?: readonly HistoryFinding[] | undefined;
  /** The results of the checks other than linearizability that apply to the history. */
  readonly rules?: readonly JsonRule[] | undefined;
  /** How ambiguous values were interpreted, and hints about likely recording mistakes. */
  readonly notes?: readonly string[];
  /** For a Jepsen history: the verdict of a model that is stricter than Jepsen's. */
  readonly stricter?: StricterResult | undefined;
  /** Line number of a truncated last line that was ignored. */
  readonly tornLine?: number | undefined;
  /** The file with the truncated line, if the run consists of several files. */
  readonly tornFile?: string | undefined;
}

type JsonRule = Pick<RuleResult, 'rule' | 'verdict' | 'looked'> &
  Readonly<Record<'reason' | 'follows', string | undefined>>;

interface JsonCounterexample {
  readonly key?: string;
  readonly message: string;
  readonly culprit: number;
  readonly operations: readonly number[];
  readonly context: readonly number[];
  readonly isMinimal: boolean;
  /** For each operation of the counterexample, a valid linearization of all the others. */
  readonly orders: readonly { readonly without: number; readonly order: readonly number[] }[];
}

/** Returns the output for a history without operations: inconclusive, since it proves nothing. */
export function emptyOutput(file: string, history: History, model: string): CheckOutput {
  const emptyFields = { operations: 0, verdict: 'unknown', ms: 0, model, nodes: 0 } as const;
  return { file, ...emptyFields, reason: 'the history has no operations', ...tornLineOf(history) };
}

/** JSON omits what is undefined. */
function unlessEmpty<T>(list: readonly T[]): readonly T[] | undefined {
  return list.length === 0 ? undefined : list;
}

export function checkOutputOf(file: string, history: History, judgement: Judgement): CheckOutput {
  const { verdict, decisive, rules } = judgement;
  const { counterexamples = [], model, stricter } = decisive ?? {};
  const { ms = 0, nodes = 0, explanation, reason, partitions = [] } = decisive?.verdict ?? {};
  const failedKeys = partitions.flatMap((part) => (part.verdict === 'fail' && part.key) || []);
  return {
    file,
    operations: history.operations.length,
    verdict,
    findings: unlessEmpty(historyFindings(judgement)),
    ms: Math.round(ms * 1000) / 1000,
    model: model?.name ?? 'rules only',
    nodes,
    reason: decisive || rules.length > 0 ? reason : 'no check applies to this history',
    ...(explanation && {
      explanation: counterexamples[0]?.message ?? explanation.message,
      involved: (counterexamples[0]?.operations ?? explanation.involved).map(({ id }) => id),
    }),
    failedKeys: unlessEmpty(failedKeys.sort()),
    counterexamples: unlessEmpty(counterexamples.map(jsonOf)),
    stricter,
    rules: unlessEmpty(rules.map(jsonRule)),
    ...tornLineOf(history),
  };
}

type TornLine = Pick<CheckOutput, 'tornLine' | 'tornFile'>;

/** Returns the warning for a history file whose last line is cut off; otherwise undefined. */
export function tornLineText({ tornLine, tornFile }: TornLine): string | undefined {
  if (tornLine === undefined) return undefined;
  const fileText = tornFile === undefined ? '' : ` of ${tornFile}`;
  return `the last line${fileText} (line ${tornLine}) is truncated and was ignored`;
}

export function tornLineOf({ torn }: History): TornLine {
  return { tornLine: torn?.line, tornFile: torn?.file };
}

function jsonRule({ rule, verdict, looked, violation, reason, follows }: RuleResult): JsonRule {
  return { rule, verdict, looked, reason: violation?.message ?? reason, follows };
}

function jsonOf(counterexample: Counterexample): JsonCounterexample {
  const { key, message, culprit, operations, context, isMinimal, orders } = counterexample;
  return {
    ...(key === undefined || key === '' ? {} : { key }),
    message,
    culprit: culprit.id,
    isMinimal,
    operations: operations.map(({ id }) => id),
    context: context.map(({ id }) => id),
    orders: orders.map(({ without, steps }) => ({
      without: without.id,
      order: steps.map(({ operation }) => operation.id),
    })),
  };
}
