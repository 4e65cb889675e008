/** Titles the defect of a row by its shrunk plan: what goes wrong, and what that needs. */
import { leavesOf } from '../../../../src/history';
import { titleOf } from '../../../plans/execute/titles';
import { kinds } from '../../../plans/format/kinds';
import { isRequest, requestOf, type Step } from '../../../plans/format/plan';
import { isTxnOperation } from '../../../plans/format/requestShapes';
import type { Symptom } from '../../../plans/format/symptoms';
import type { Mismatch } from '../mismatches';
import { keysIn, writesAmong } from './steps';

const fieldNames: Readonly<Record<string, string>> = {
  version: 'version',
  revision: 'revision',
  create: 'create revision',
  mod: 'mod revision',
  lease: 'lease',
  'keys-only-lease': 'lease',
  value: 'value',
  prevKv: 'previous value',
};

/** Returns the calls that have written the keys of the last step before it. */
function writesBefore(steps: readonly Step[]): readonly string[] {
  const keys = keysIn(steps.at(-1)!);
  const isWrite = writesAmong(steps);
  return steps
    .slice(0, -1)
    .filter((_, i) => isWrite[i])
    .flatMap((step): readonly Step[] => (step.f === 'txn' ? step.value.success : [step]))
    .filter((step) => isTxnOperation(step) && keysIn(step).some((key) => keys.includes(key)))
    .map(({ f }) => f)
    .filter((f) => f !== 'range');
}

/** The subject of a title, by the state in which the earlier writes have left the key. */
const subjects = {
  new: 'A',
  written: 'A',
  overwritten: 'An overwritten',
  deleted: 'A deleted',
  recreated: 'A recreated',
};

function stateOf(writes: readonly string[]): keyof typeof subjects {
  if (writes.includes('delete')) return writes.at(-1) === 'delete' ? 'deleted' : 'recreated';
  return writes.length === 0 ? 'new' : writes.length === 1 ? 'written' : 'overwritten';
}

/** Clients create, update and delete a key with such a transaction, so it is named after that. */
function titleOfRefusedWrite(steps: readonly Step[]): string | undefined {
  const last = steps.at(-1)!;
  if (last.f !== 'txn' || last.value.compare.length !== 1) return undefined;
  const [write, ...others] = last.value.success;
  const { target, result, value } = last.value.compare[0]!;
  if (!write || others.length > 0 || result !== 'equal' || target === 'value') return undefined;
  const state = stateOf(writesBefore(steps));
  const creation = state === 'deleted' ? 'created again' : 'created';
  const verbs: Partial<Record<string, string>> = {
    put: value === 0 ? creation : 'updated',
    delete: 'deleted',
  };
  return verbs[write.f] && `${subjects[state]} key cannot be ${verbs[write.f]}`;
}

function factOf(last: Step, { field, traits: [call], kind }: Mismatch): string {
  const name = fieldNames[field];
  if (call === 'watch')
    return name ? `An event has the wrong ${name}` : (kind ?? kinds.wrongResponse).failureTitle;
  const sent = isRequest(last) ? requestOf(last) : undefined;
  const isOfValidity = field === 'rejected' || field === 'ignored-validity';
  const symptom = `${isOfValidity ? field : `wrong-${field}`}:${last.f}` as Symptom;
  const request = last.f === 'txn' ? 'transaction' : last.f;
  const failureTitle = `A ${request} returns the wrong ${name ?? field}`;
  return titleOf({ kind: { ...kinds.wrongResponse, failureTitle }, symptom, sent });
}

export function titleOfPlan(steps: readonly Step[], mismatch: Mismatch): string {
  const last = steps.at(-1)!;
  const isRefused = mismatch.field === 'succeeded' && mismatch.evidence!.hadToSucceed;
  const refusal = isRefused ? titleOfRefusedWrite(steps) : undefined;
  const state = mismatch.traits[0] === 'watch' ? 'new' : stateOf(writesBefore(steps));
  const hasLease = steps.some((step) => isTxnOperation(step) && leavesOf(step).some(isLeased));
  const needs = [
    !refusal && state !== 'new' && state !== 'written' && `once its key is ${state}`,
    hasLease && fieldNames[mismatch.field] !== 'lease' && 'if it has a lease',
    steps.some(({ f }) => f === 'compact') && 'after a compaction',
    steps.some((step) => isRequest(step) && step.member) && 'at a follower',
  ];
  return [refusal ?? factOf(last, mismatch), ...needs.filter(Boolean)].join(' ');
}

function isLeased({ value }: { readonly value: object }): boolean {
  return 'lease' in value;
}
