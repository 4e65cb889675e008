/** Turns the changes between two records into checks, and into the lists of a report. */
import { join } from 'node:path';

import { defineCheck, findingKinds, findingOf, type Finding } from '../../../models';
import { failed, withSteps, type PropertyResult } from '../../../reports';
import {
  CHANGED,
  type RecordSummary,
  type ResponseChange,
  type Trial,
} from '../../../reports/result/changes';
import { writePlan } from '../../plans/format/planFile';
import { numbered } from '../../plans/search/results';
import { signatureOfRow } from '../table/results';
import { rowsOf } from '../table/profiles';
import type { ProfileName } from '../../stage/workloads/profile';
import { checksumOf, type Change } from './changes';
import type { ComparedRecords } from './compareRecords';

const responsesCheck = defineCheck({
  id: 'baseline/same-responses',
  title: 'The build behaves as the baseline does',
  kind: 'changed',
  failureTitle: 'The behaviour differs from that of the baseline',
  category: 'api',
  effect: 'Clients that rely on the earlier behaviour may break.',
  evidence: { responses: 1 },
});

const aliveCheck = defineCheck({
  ...findingKinds.crash,
  id: 'baseline/alive',
  title: 'Nothing that the baseline survives crashes a member',
  evidence: { responses: 1 },
});

export interface RecordResults {
  /** A failure for each change that fails the run unless it is accepted. */
  readonly checks: readonly PropertyResult[];
  readonly findings: readonly Trial[];
  readonly responses: readonly ResponseChange[];
  readonly record: RecordSummary;
  readonly doubt: string | undefined;
}

interface ResultOptions {
  readonly profile: ProfileName;
  readonly failsOnChange: boolean;
  /** Where the plans go. Without it, the results are for a table, which names rows by their ids. */
  readonly planDirectory?: string;
}

function isFailureOrFix({ differences: [{ fact, direction }] }: Change): boolean {
  return fact.kind === 'crash' || (fact.kind === 'row' && direction !== 'neutral');
}

/** Returns the name by which known.yaml accepts a change. */
function knownNameOf(change: Change, profile: ProfileName): string {
  const [{ fact, field }] = change.differences;
  if (!isFailureOrFix(change)) return CHANGED + change.signature;
  const row = fact.kind === 'row' && rowsOf(profile).find(({ what }) => what === fact.subject);
  if (!row) return change.signature;
  const { result, how = '' } = fact.seen;
  // The entry of a wrong row must accept neither its loss nor another way to be wrong.
  const suffix =
    field === 'how'
      ? [checksumOf(how)]
      : result === 'unsupported' || result === 'differs'
        ? [result]
        : [];
  return [signatureOfRow(row), ...suffix].join(':');
}

function findingOfChange(change: Change, profile: ProfileName): Finding {
  const {
    title,
    lines,
    facts,
    partOf,
    differences: [{ fact, incident }],
  } = change;
  if (fact.kind === 'crash') return incident!.finding;
  return findingOf(responsesCheck, {
    signature: knownNameOf(change, profile),
    title,
    observed: fact.seen['how'] ?? lines[0]!,
    ...(!isFailureOrFix(change) && { facts }),
    ...(partOf && { explainedBy: findingOfChange(partOf, profile).signature }),
  });
}

export function resultsOfRecords(
  { changes, summary, doubt }: ComparedRecords,
  options: ResultOptions,
): RecordResults {
  const { profile, failsOnChange, planDirectory: directory } = options;
  const nameOf = (change: Change): string =>
    directory === undefined && isFailureOrFix(change)
      ? change.signature
      : knownNameOf(change, profile);
  const trialOf = (change: Change): Trial | undefined =>
    change.trial && {
      ...change.trial,
      signature: nameOf(change),
      ...(directory === undefined && isFailureOrFix(change) && { lines: change.lines }),
      ...(change.partOf && { partOf: nameOf(change.partOf) }),
    };
  const failing = changes.filter(({ trial }) =>
    trial ? trial.outcome === 'regression' : failsOnChange,
  );
  const isCrash = ({ differences }: Change): boolean => differences[0].fact.kind === 'crash';
  const checks = failing.map((change): PropertyResult => {
    const { title, lines } = change;
    const trial = trialOf(change);
    const alike = failing.filter((one) => isCrash(one) === isCrash(change));
    const check = numbered(
      isCrash(change) ? aliveCheck : responsesCheck,
      alike.indexOf(change) + 1,
    );
    return {
      ...failed(check, {}, findingOfChange(change, profile), {
        title,
        ...withSteps(lines),
      }),
      ...(trial && { trial }),
    };
  });
  const responses = changes
    .filter((change) => !isFailureOrFix(change))
    .map(({ signature, title, lines, differences: [{ fact }] }, i): ResponseChange => {
      const planFile = directory && fact.step && join(directory, `change-${i + 1}.json`);
      if (planFile) writePlan(planFile, fact.step.plan);
      return { signature, title, lines, ...(planFile && { planFile }) };
    });
  return {
    checks,
    findings: changes.flatMap((change) => trialOf(change) ?? []),
    responses,
    record: summary,
    doubt,
  };
}
