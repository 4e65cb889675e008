/** Explains a failed history in the terminal: its counterexamples and its failed checks. */

import type {
  ModelResult,
  RegisteredModel,
  RuleResult,
  Verdict,
  StricterResult,
} from '../../../models';
import { contradictionLines, contradictionOf } from '../../../reports/result/contradictions';
import { timeScaleOf } from '../../../reports/result/clock';
import { plural } from '../../base/helpers/words';
import type { History } from '../../history';

const PARTS_SHOWN_MAX = 3;
/** Maximum length of a printed line, since a value can be megabytes long. */
const CHARACTERS_MAX = 600;

export function explanationLines(
  { operations }: History,
  { counterexamples, verdict, model }: Pick<ModelResult, 'counterexamples' | 'verdict' | 'model'>,
): readonly string[] {
  if (counterexamples.length === 0)
    return verdict.explanation === undefined ? [] : [verdict.explanation.message];
  const { unit, place } = timeScaleOf(operations);
  const secondsOf = (time: number): number => place(time) / 1e9;
  const lines = counterexamples
    .slice(0, PARTS_SHOWN_MAX)
    .map((example) => contradictionOf(example, model.describeOperation, secondsOf))
    .flatMap((item) => contradictionLines(item, { placed: unit === 's' ? 'clock' : 'line' }))
    .map((line) => (verdict.explanation?.anomaly ? line : elideMiddle(line)));
  const keys = verdict.partitions.flatMap(({ key, verdict: result }) =>
    result === 'fail' && key !== undefined ? [key] : [],
  );
  return keys.length > 1 ? [...lines, `failed keys: ${[...keys].sort().join(', ')}`] : lines;
}

/** Omits the middle of a long line, because differences are usually at the ends. */
function elideMiddle(line: string): string {
  if (line.length <= CHARACTERS_MAX) return line;
  const half = CHARACTERS_MAX / 2;
  const omissionText = `${line.length - CHARACTERS_MAX} characters omitted`;
  return `${line.slice(0, half)} [${omissionText}] ${line.slice(-half)}`;
}

/** For each resource limit of the checker, a hint on how to raise it. */
const limitHints = {
  bytes: 'allow more memory with --memory-mib',
  nodes: 'allow a longer search with --nodes-max',
  time: 'allow more time with --budget-ms',
  heap: 'give Node more memory: NODE_OPTIONS=--max-old-space-size=MIB',
} as const;

/** Suggests how to get a verdict for an inconclusive history. */
export function limitHint(
  { verdict, limit }: Verdict,
  { easy }: RegisteredModel,
): string | undefined {
  const flag = limit && limitHints[limit];
  if (verdict !== 'unknown' || flag === undefined) return undefined;
  return easy === undefined ? flag : `${flag}; or record a simpler history, where ${easy}`;
}

/** Notes that Jepsen's rules were used, and gives the verdict of the stricter model. */
export function stricterLines(stricter: StricterResult | undefined): readonly string[] {
  if (stricter === undefined) return [];
  const { model, asks, verdict, explanation } = stricter;
  const prefix = `checked with Jepsen's rules; the stricter model ${model} (${asks})`;
  if (verdict === 'ok') return [`${prefix} also passes`];
  if (verdict === 'unknown') return [`${prefix} needs --model ${model}`];
  return [`${prefix} fails; use --model ${model} to apply it:`, `  ${explanation}`];
}

/** Maximum number of line numbers listed for a violation. */
const LINES_SHOWN = 4;

export function ruleLines(rules: readonly RuleResult[]): readonly string[] {
  const failed = rules.filter(({ verdict }) => verdict === 'fail');
  const inconclusive = rules.filter(({ verdict }) => verdict === 'unknown');
  return [
    ...failed.map(({ rule, violation, follows }) => {
      const lines = violation!.operations.flatMap(({ line }) => line ?? []).slice(0, LINES_SHOWN);
      const location =
        lines.length === 0 ? '' : ` (${plural(lines.length, 'line')} ${lines.join(', ')})`;
      const cause = follows === undefined ? '' : `; caused by ${follows}`;
      return `failed check ${rule}: ${violation!.message}${location}${cause}`;
    }),
    ...inconclusive.map(({ rule, reason }) => `inconclusive check ${rule}: ${reason}`),
  ];
}
