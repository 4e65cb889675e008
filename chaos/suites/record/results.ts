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
import { isOfVersion, type Change } from './changes';
import type { ComparedRecords } from './compareRecords';
import { checksumOf } from './names';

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

const leakCheck = defineCheck({
  ...findingKinds.leak,
  id: 'baseline/no-new-leak',
  title: 'No round trip leaks that does not leak in the baseline',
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
    formerSignature,
    partOf,
    differences: [{ fact, incident }],
  } = change;
  if (fact.kind === 'crash') return { ...incident!.finding, title };
  return findingOf(responsesCheck, {
    signature: knownNameOf(change, profile),
    title,
    observed: fact.seen['how'] ?? lines[0]!,
    ...(!isFailureOrFix(change) && { facts }),
    ...(formerSignature && { formerSignature: CHANGED + formerSignature }),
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
      ...(isFailureOrFix(change) && change.example.length > 0 && { example: change.example }),
      ...(directory === undefined && isFailureOrFix(change) && { lines: change.lines }),
      ...(change.partOf && { partOf: nameOf(change.partOf) }),
    };
  const failing = changes.filter(({ trial }) =>
    trial ? trial.outcome === 'regression' : failsOnChange,
  );
  const checkOf = ({ differences: [{ fact, incident }] }: Change) => {
    if (fact.kind !== 'crash') return responsesCheck;
    return incident!.finding.kind === leakCheck.kind ? leakCheck : aliveCheck;
  };
  const checks = failing.map((change): PropertyResult => {
    const { title, example, lines } = change;
    const trial = trialOf(change);
    const alike = failing.filter((one) => checkOf(one) === checkOf(change));
    const check = numbered(checkOf(change), alike.indexOf(change) + 1);
    return {
      ...failed(check, {}, findingOfChange(change, profile), {
        title,
        ...withSteps(isFailureOrFix(change) || example.length === 0 ? lines : example),
      }),
      ...(trial && { trial }),
    };
  });
  const responses = changes
    .filter((change) => !isFailureOrFix(change))
    .map(
      (
        { signature, title, example, lines, isMalformed, differences: [first] },
        i,
      ): ResponseChange => {
        const { fact } = first;
        const planFile = directory && fact.step && join(directory, `change-${i + 1}.json`);
        if (planFile) writePlan(planFile, fact.step.plan);
        return {
          signature,
          title,
          example,
          lines,
          ...(isMalformed && { isMalformed }),
          ...(isOfVersion(first) && !failsOnChange && { isVersion: true }),
          ...(planFile && { planFile }),
        };
      },
    );
  return {
    checks,
    findings: changes.flatMap((change) => trialOf(change) ?? []),
    responses,
    record: summary,
    doubt,
  };
}
