/**
 * Masks the secrets in a result or a history without changing what it says.
 *
 * Invariant: no exit code, signature, grouping or match depends on masking. Later commands make
 * those decisions again from the stored data, so each field that they read is listed here. Such a
 * field must never hold free text from the user or the store.
 */
import { isPlainWord } from '../../src/base/helpers/credentials';
import { withoutSecrets, withoutSecretsIn } from '../../src/base/runtime/secrets';

/** Matches the paths that end in one of these fields. */
function pathsTo(...lists: readonly string[]): RegExp {
  return new RegExp(`(?:^|\\.)(?:${lists.join(' ').replaceAll(' ', '|')})$`);
}

const ownInResults = pathsTo(
  // These describe checks and findings.
  'id promise verdict symptomOf shows evidence kind signature aliases names category traits effect',
  'trigger scenario point place plan outcome role member process exit function line afterRestart',
  'neededFaults breaks facts excuse.reason',
  'reasonPatterns level formerSignatures? differsFrom caller formerPlace marks explainedBy partOf',
  // The titles of counterexamples and of changed responses are missing, as they quote the store.
  '^title plainTitle (?:properties|findings?|trial|replays|series).title',
  // These identify the run and its target, by which known.yaml and the nightly report match.
  'seed startedAt modifiedAt flag name target targetName clusterName clusterId versions?',
  // These are for files and charts.
  'file page planFile history label unit colour variables',
  // These are for the conformance table.
  'profile area what result answer before dependents source.url',
);

/** Keys stay as they are, because a masked key could leave the ranges that were read. */
const ownInHistories = pathsTo(
  'f type outcome member fault phase targets keys? end compare.result',
  '(?:^|meta.|moreMeta.)(?:name|model|recorder|workload|judge.*)',
);

function isOwn(path: string, text: string, owner: object): boolean {
  if (/^(?:histories\.)?history\./.test(path)) return ownInHistories.test(path);
  // A script takes its secrets from variables. Those of older versions lack that list.
  if (path.endsWith('script.text')) return 'variables' in owner;
  if (/(?:options\.value|operands)$/.test(path)) return isPlainWord(text);
  if (/(?:command|replay)$/.test(path)) return text.split(' ').every(isPlainWord);
  return ownInResults.test(path);
}

export function maskedResult<Result extends object>(result: Result): Result {
  return withoutSecretsIn(result, isOwn);
}

/** Masks one line of a history file. */
export function maskedHistoryLine(line: string): string {
  if (withoutSecrets(line) === line) return line;
  const event = withoutSecretsIn(JSON.parse(line) as object, (path, text, row) =>
    // The rows of a watch hold a revision, a key and a value.
    path === 'watch' ? (row as unknown[])[1] === text : ownInHistories.test(path),
  );
  return `${JSON.stringify(event)}\n`;
}
