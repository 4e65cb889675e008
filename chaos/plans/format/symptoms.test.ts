import { parsePlan } from './planFile';
import { phraseOf, symptomNamed, type Symptom } from './symptoms';

// Signatures in known.yaml, and the plans beside it, hold these phrases.
it.each<[Symptom, string]>([
  ['no-space:put', 'rejected for lack of space of put'],
  ['ignored-validity:range', 'served despite request of range'],
  ['keys-only-lease:txn', 'lease of a keys-only range of txn'],
  ['wrong-kvs:range', 'kvs of range'],
  ['no-response:watch', 'no watch'],
  ['unexpectedly-served:lock', 'served lock'],
  ['wrong-members', 'member list'],
  ['wrong-revision', 'counting'],
  ['changed:users-and-roles', 'changed users and roles'],
  ['uneven-change:from-voter-to-removed', 'uneven change from voter to removed'],
  ['watch:wrongStart', 'watch wrongStart'],
  ['rule:response-shape', 'rule response-shape'],
  ['crash:txn.put@put.go:58', 'crash:txn.put@put.go:58'],
])('the symptom %s keeps its earlier name, %s', (symptom, phrase) => {
  expect(phraseOf(symptom)).toBe(phrase);
  expect([symptomNamed(phrase), symptomNamed(symptom)]).toEqual([symptom, symptom]);
});

describe('a plan file', () => {
  const parse = (fields: object) =>
    parsePlan(
      JSON.stringify({
        format: 'raft-crucible plan 1',
        cluster: { members: 1 },
        steps: [],
        ...fields,
      }),
    );
  const shows = { signature: 's', title: 't', runs: 3, failures: 3 };
  const situation = {
    promise: 'p',
    failureTitle: 'f',
    category: 'data',
    trigger: 'client',
    needs: [],
    seconds: 1,
  };

  it('of an earlier release shows the same symptom', () => {
    expect(parse({ shows: { ...shows, symptom: 'kvs of range' } }).shows!.symptom).toBe(
      'wrong-kvs:range',
    );
  });

  it.each(['no-space:putt', 'no-spaec:put', 'rejected for lack of spaec of put', 'watch:late'])(
    'with the misspelled symptom %s is rejected',
    (symptom) => {
      expect(() => parse({ shows: { ...shows, symptom } })).toThrow(symptom);
      expect(() => parse({ ignores: [symptom] })).toThrow(symptom);
      expect(() => parse({ situation: { ...situation, symptoms: { [symptom]: {} } } })).toThrow(
        symptom,
      );
    },
  );
});
