/** The defects of fake builds: one for each way in which a test can fail. */
import fc from 'fast-check';

import { findingKinds, findingOf, type Finding, type FindingKind } from '../../../../../models';
import { plantedDefects, type PlantedDefect } from '../fakeStore';

export interface FakeDefect {
  readonly name: string;
  /** The workloads, scenarios, situations and rows that it fails. */
  readonly tests?: readonly string[];
  /** What those report. Rows have findings of their own. */
  readonly finding?: Finding;
  /** The check of a workload that it fails. Default `linearizable`. */
  readonly check?: string;
  /** How it shows in plans. */
  readonly planted?: Omit<PlantedDefect, 'id' | 'rate'>;
}

export const SAVED_SITUATION = 'stored-leases';
export const OPTION_ROW = 'range: keys_only';

function coded(name: string, tests: string, kind: FindingKind, more = {}): FakeDefect {
  return { name, tests: tests.split(' '), finding: findingOf(kind, { observed: name, ...more }) };
}

/** Both templates have a test for each of these. Two share a signature, in different tests. */
const ofWorkloads: readonly FakeDefect[] = [
  coded('missed events', 'kv partition', findingKinds.missed),
  coded('other missed events', 'register rolling', findingKinds.missed),
  coded('lost writes', 'register kill', findingKinds.lost),
  coded('unordered transactions', 'txn membership', findingKinds.unordered),
  coded('listed race', 'watch-ids-used-again crashes', findingKinds.unasked, {
    signature: 'watch-ids-used-again',
  }),
];

const onlyOfVerify: readonly FakeDefect[] = [
  { name: 'row of events', tests: ['a put event has the revisions, version and lease of its key'] },
  {
    name: 'row of an option',
    tests: [OPTION_ROW],
    planted: { trigger: ['keysOnly'], symptoms: ['wrong'] },
  },
  coded('coded situation', 'locks-while-members-end', findingKinds.stale),
  {
    ...coded('saved situation', SAVED_SITUATION, findingKinds.missing),
    planted: { trigger: ['revoke', 'restart'], symptoms: ['lost'] },
  },
];

export const fixedDefects = [...ofWorkloads, ...onlyOfVerify];

/** Four different defects that the tests of a template can show. */
export function fakeDefects(isNightly: boolean): fc.Arbitrary<readonly FakeDefect[]> {
  const ofPlans = plantedDefects.map((planted) => ({
    name: `plans with ${planted.trigger.join('+')}`,
    planted,
  }));
  const fixed = fc.constantFrom(...(isNightly ? ofWorkloads : fixedDefects));
  return fc.uniqueArray(fc.oneof<fc.Arbitrary<FakeDefect>[]>(ofPlans, fixed, fixed), {
    minLength: 4,
    maxLength: 4,
    selector: ({ name }) => name,
  });
}
