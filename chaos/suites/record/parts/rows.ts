/** Records the result of each row of the conformance table, and the responses that it got. */
import type { ApiResult } from '../../../../reports';
import type { ProfileName } from '../../../stage/workloads/profile';
import type { Attempt } from '../../table/attempts';
import type { Outcome } from '../../table/validation';
import type { Part, StoredPart, StoredRecord } from '../facts';
import { abridged, contentsOf, SET, withoutNumbers, type Rewrite } from '../../sampleCalls/observe';
import { rowsOf } from '../../table/profiles';
import { withoutStems } from '../../table/values';
import { isDisturbed } from '../../sampleCalls/admin';
import type { Seen } from '../../sampleCalls/seen';

/** The results of a row, from the best to the worst. */
export const ranks = { works: 0, differs: 1, unsupported: 2, wrong: 3, noResponse: 3 } as const;

export function rankOf({ result }: Seen): number | undefined {
  return (ranks as Partial<Record<ApiResult, number>>)[result as ApiResult];
}

/** Rows share their cluster, so only these calls respond with nothing but the row's own data. */
export const OWN_DATA = /^(?:Range|Put|DeleteRange|Txn)/;

/** Gives the distinct responses of each call, since a row may poll any number of times. */
function responsesIn({ calls, prefix }: NonNullable<Outcome['wire']>): Seen {
  // The count of an open range includes the keys of other rows.
  const rewrite: Rewrite = (field, value) =>
    /revision$|^(?:lease|count)$/i.test(field) ? SET : withoutStems(value.replaceAll(prefix, ''));
  const entries = [...Map.groupBy(calls, ({ rpc }) => rpc)].map(([rpc, same]) => {
    // A row repeats a call while the store is unavailable.
    const texts = same
      .filter((call) => !isDisturbed(call) || call === same.at(-1))
      .map((call) =>
        Object.entries(contentsOf(call, rewrite))
          .filter(
            ([field, value]) =>
              value !== SET && (OWN_DATA.test(rpc) || /^(?:outcome|error)/.test(field)),
          )
          .map((pair) => pair.join(': '))
          .join('; '),
      );
    return [rpc, abridged([...new Set(texts)].sort().join(' | '))] as const;
  });
  return Object.fromEntries(entries);
}

/** Returns the rows without which these would get another result or note; undefined for all. */
function neededFor(ids: readonly string[], isKubernetes: boolean): readonly string[] | undefined {
  const all = rowsOf(isKubernetes ? 'kubernetes' : 'etcd');
  return all.some(({ what, isSummary }) => isSummary && ids.includes(what)) ? undefined : ids;
}

/** The rows of older records sent other requests, and some failed only because another had. */
function rowsThatWorked(record: StoredRecord): StoredPart | undefined {
  const old = record.get('table') ?? record.get('rows');
  const facts = [...(old?.facts ?? [])]
    .filter(([, { seen }]) => seen['result'] === 'works')
    .map(([key, fact]) => [key, { ...fact, seen: { result: 'works' } }] as const);
  return old && { ...old, facts: new Map(facts) };
}

export function hasRecentRows(record: StoredRecord, profile: ProfileName): boolean {
  const ids = rowsOf(profile).flatMap(({ isRecent, what }) => (isRecent ? what : []));
  const facts = [...(record.get(rowsPart.name)?.facts.values() ?? [])];
  return facts.some(({ subject }) => ids.includes(subject));
}

export const rowsPart: Part = {
  name: 'conformance table',
  fromOlder: rowsThatWorked,
  isEssential: true,
  isAlone: true,
  record: async (recording, { table, only, isKubernetes }) => {
    const validated = (recording.validated = await table(
      only &&
        neededFor(
          only.map(({ subject }) => subject),
          isKubernetes,
        ),
    ));
    recording.table = validated.table;
    recording.incidents.push(...validated.incidents);
    recording.failure = validated.table.stopReason;
    recording.isInconclusive = recording.failure !== undefined;
    for (const [{ what: subject, title }, outcome] of validated.outcomes) {
      const { incident, wire, isUnrecorded } = outcome;
      const recorded: Attempt = isUnrecorded ? { result: 'works' } : outcome;
      const { result, how = '' } = recorded;
      if (incident) recording.incidents.push({ ...incident, subject });
      if (result === 'notTested') {
        recording.skipped.push(how);
        continue;
      }
      const note = how && { how: withoutNumbers(wire ? how.replaceAll(wire.prefix, '') : how) };
      const seen = incident
        ? { result, outcome: 'crash' }
        : { result, ...note, ...(wire && responsesIn(wire)) };
      const errors =
        wire?.calls.flatMap(({ error }) => (error ? withoutNumbers(error.error) : [])) ?? [];
      recording.add({ kind: 'row', subject, seen, row: { title, errors } });
    }
  },
};
