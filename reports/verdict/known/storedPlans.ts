/** Chooses the plans that later runs replay: those of accepted findings, and of earlier runs. */
import { crc32 } from 'node:zlib';

import type { Finding } from '../../../models/check';
import type { StoredPlan } from '../../result/changes';
import { slugOf } from '../../result/checkNames';
import { separateCauses, type RootCause } from '../diagnose';
import type { DiagnosisInput } from '../failures';
import { issueWithId } from '../../defects/upstream';
import {
  certainNamesOf,
  entriesFor,
  namesOf,
  targetNameIn,
  withoutFormer,
  withoutKnownMarks,
  type KnownFailure,
  type MarkableReport,
} from './knownFailures';
import { namesOfEntry } from './knownNames';
import type { StoredRun } from '../../result/storedRuns';

const SLUG_LENGTH_MAX = 120;

type Replayable = Finding & { readonly plan: string };

function replayableIn({ properties }: RootCause): readonly Replayable[] {
  return properties.flatMap(({ finding }) =>
    finding?.plan === undefined ? [] : (finding as Replayable),
  );
}

function prefixOf(name: string): string {
  return slugOf(name).slice(0, SLUG_LENGTH_MAX);
}

/** Returns the name in an entry to which a file beside known.yaml belongs, if there is one. */
export function nameOfPlan(entry: KnownFailure, file: string): string | undefined {
  const prefix = file.replace(/\.\w+\.json$/, '');
  return namesOfEntry(entry).find((name) =>
    [name, issueWithId(name)?.formerId ?? name].map(prefixOf).includes(prefix),
  );
}

/** Whether a plan may be committed. Until a crash is shrunk, a mere request may be its cause. */
function isPublic({ vulnerability }: RootCause, { crash, counts }: Finding): boolean {
  return vulnerability === undefined && (crash === undefined || counts?.['reproduced'] !== 0);
}

/** Returns the plans of the findings that these entries accept, by the names of their files. */
export function acceptedPlans(
  report: MarkableReport,
  known: readonly KnownFailure[],
): ReadonlyMap<string, string> {
  const files = separateCauses(withoutKnownMarks(report)).flatMap((cause) => {
    const { witness: property } = cause;
    const subject = { property, names: namesOf(cause), target: targetNameIn(property, report) };
    const name = entriesFor(known, subject).find(
      ({ entry }) => entry.finding ?? entry.release,
    )?.name;
    if (name === undefined) return [];
    return replayableIn(cause)
      .filter((finding) => isPublic(cause, finding))
      .map(({ signature, plan }) => {
        const hash = crc32(signature).toString(16).padStart(8, '0');
        return [`${prefixOf(name)}.${hash}.json`, plan] as const;
      });
  });
  return new Map(files);
}

export function plansOfRun(run: DiagnosisInput): readonly StoredPlan[] {
  return separateCauses(run).flatMap((cause) => {
    // The baseline excuses such a defect, and a later run would waste time on shrinking it.
    if (cause.known !== undefined && cause.finding.builds?.outcome === 'both') return [];
    const names = withoutFormer(certainNamesOf(cause), cause.properties);
    return replayableIn(cause).map(({ plan }) => ({ names, text: plan }));
  });
}

/** Drops the failures that a later run showed to be fixed. `runs` begins with the newest. */
export function withoutFixed(runs: readonly StoredRun[]): readonly StoredRun[] {
  const fixed = new Map<string, readonly string[]>();
  return runs.map((run) => {
    const later = fixed.get(run.label) ?? [];
    const own = (run.replays ?? []).flatMap(({ outcome, names }) =>
      outcome === 'fixed' ? names : [],
    );
    fixed.set(run.label, [...later, ...own]);
    const properties = run.properties.filter(
      ({ finding }) => !later.includes(finding?.signature ?? ''),
    );
    return { ...run, properties };
  });
}
