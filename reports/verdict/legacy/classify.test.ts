import fc from 'fast-check';

import { decide } from '../decide';
import { parseKnownFailures } from '../known/knownFailures';
import type { PropertyResult } from '../../result/runReport';
import { sampleContradiction, sampleReport } from '../../result/testing';
import { defects, type Defect } from './defects';
import { diagnose } from '../diagnose';
import { reproduceCommand } from '../../result/reproduceCommand';
import { legacyFailure, lossyStoreFailures, reportWith, legacyMismatch } from '../testing';

const keysOf = (...properties: readonly PropertyResult[]) =>
  diagnose({ properties }).map(({ key }) => key);

describe('causes', () => {
  it('are one for all parts, the gravest first, with what was lost in the title', () => {
    const causes = diagnose(reportWith(...lossyStoreFailures));
    expect(causes.map(({ harm, title }) => `${harm}: ${title}`)).toEqual([
      'data: After kill all at 2.1 s, 107 acknowledged changes were gone',
      'events: Progress notifications arrive out of order with events',
      'api: Revisions are not counted as etcd counts them',
    ]);
    expect(causes[0]!.places).toEqual(['txn', 'kv', 'requests']);
    expect(causes[0]!.symptoms).toHaveLength(3);
  });

  it('are ordered by harm, whatever the order of the run', () => {
    const ids = ['headers', 'watch-unique', 'kv/serializable', 'kv/alive', 'txn/agree'];
    expect(keysOf(...ids.map((id) => legacyFailure(id)))).toEqual([
      'diverged',
      'crash',
      'snapshots',
      'duplicates',
      'headers',
    ]);
  });

  it('explain other failures of their own history only', () => {
    expect(keysOf(legacyFailure('kv/alive'), legacyFailure('kv/available'))).toEqual(['crash']);
    expect(keysOf(legacyFailure('kv/alive'), legacyFailure('txn/available'))).toEqual([
      'crash',
      'hang',
    ]);
  });

  it('hide nothing graver, unless that was judged by a wrong history', () => {
    const graver = legacyFailure('kv/linearizable-revisions');
    expect(keysOf(graver, legacyFailure('kv/watch-reliable'))).toEqual([
      'wrongRevisions',
      'missed',
    ]);
    expect(keysOf(graver, legacyFailure('kv/watch-complete'))).toEqual(['missed']);
  });

  it('blame a loss for nothing that was seen without a fault', () => {
    expect(keysOf(lossyStoreFailures[5]!, legacyFailure('kv/revisions'))).toEqual([
      'lost',
      'revisionsBack',
    ]);
  });

  it('are not shared by two targets', () => {
    const on = (target: string) =>
      legacyFailure(`${target}/kv/agree`, '', { target, promise: 'kv/agree' });
    expect(diagnose({ properties: [on('a'), on('b')] }).map(({ target }) => target)).toEqual([
      'a',
      'b',
    ]);
  });

  it('name a stale read only where a write was acknowledged before it', () => {
    const withWriteUntil = (end: number) => {
      const sample = sampleContradiction();
      const operations = sample.operations.map((one) => (one.id === 0 ? { ...one, end } : one));
      const contradictions = [{ ...sample, operations }];
      return legacyFailure('linearizable', '', {
        counterexample: { title: '', lines: [], contradictions },
      });
    };
    expect(keysOf(withWriteUntil(0.5))).toEqual(['stale']);
    expect(keysOf(withWriteUntil(4.2))).toEqual(['impossible']);
    const folded = { ...withWriteUntil(0.5), symptomOf: 'linearizable-revisions' };
    expect(keysOf(folded, legacyFailure('linearizable-revisions'))).toEqual(['stale']);
  });

  it('do not blame the request that only shows the change of a refused one', () => {
    const message = 'put cannot be placed: it presupposes revision 30 (k1 = "2"), and no operation';
    const counterexample = {
      title: '',
      lines: [],
      contradictions: [{ ...sampleContradiction(), message }],
    };
    expect(keysOf(legacyFailure('linearizable', '', { counterexample }))).toEqual(['phantom']);
  });

  it.each([
    [
      'linearizable-revisions',
      'only put writes this, and it had already made revision 8',
      'doubled',
    ],
    ['bulk-writes', 'their key has version 114: 14 too many', 'doubled'],
    ['bulk-writes', 'their key has version 85: 15 too few', 'missing'],
    ['bulk-writes', 'two writes of one key were both acknowledged as revision 9', 'unordered'],
  ])('of %s, where %s, are writes that are %s', (id, reason, key) => {
    expect(keysOf(legacyFailure(id, reason))).toEqual([key]);
  });

  it.each(['doubled', 'missing'] as const)('say that writes are %s in any words', (shows) => {
    expect(keysOf(legacyFailure('bulk-writes', 'other words', { shows }))).toEqual([shows]);
  });

  it('blame writes and not watches where reads lack them too', () => {
    const unseen = legacyFailure(
      'kv/watch-complete',
      'the put changed k0, which the watch does not show',
    );
    expect(keysOf(unseen)).toEqual(['missed']);
    expect(keysOf(unseen, legacyFailure('kv/durable'), legacyFailure('txn/durable'))).toEqual([
      'ineffective',
    ]);
  });

  it.each([
    ['get "a"', '"a" = "1" (version 1)', 'data'],
    ['get "a", at revision 3', '"a" = "1" (version 1)', 'reads'],
    ['get "a"', '"a" = "2" (version 0)', 'api'],
  ])('of %s that gives %s are a harm to %s', (read, given, harm) => {
    const steps = ['m1: put "a" = "1" -> ok', 'm1: put "a" = "2" -> ok', `m1: ${read}`];
    const properties = [legacyMismatch('requests', steps, given, '"a" = "2" (version 2)')];
    expect(diagnose({ properties })).toMatchObject([{ harm }]);
  });

  it('are a detail of the API where all else is in order', () => {
    const properties = [
      legacyFailure('linearizable', 'versions are wrong; all else is in order: k0'),
    ];
    expect(diagnose({ properties })).toMatchObject([
      { harm: 'api', title: 'Versions are wrong', seen: 'k0' },
    ]);
  });

  it('are an outage where a member crashed, whatever the situation was about', () => {
    const harmOf = (given: string) =>
      diagnose({
        properties: [legacyMismatch('situations/hundreds-of-watches', [], given, 'events')],
      })[0]!.harm;
    expect(harmOf('nothing')).toBe('events');
    expect(harmOf('m1 exited unexpectedly (SIGSEGV)')).toBe('outage');
  });

  it('keep the words of a property that they do not know, and claim no effect', () => {
    expect(diagnose({ properties: [legacyFailure('mine', 'it is 3')] })).toMatchObject([
      {
        harm: 'other',
        title: 'Check failed: "mine holds"',
        seen: 'it is 3',
        effect: '',
      },
    ]);
  });

  it('say when, and after which fault', () => {
    expect(diagnose(sampleReport())[0]!.when).toBe('at 4.0 s, after kill leader');
  });

  it('explain only defects that there are', () => {
    const explained = Object.values<Defect>(defects).flatMap(({ explains = [] }) => explains);
    expect(Object.keys(defects)).toEqual(expect.arrayContaining(explained));
  });
});

describe('any failures, also with causes that are missing or in a circle', () => {
  const id = fc
    .tuple(
      fc.constantFrom('kv', 'txn'),
      fc.constantFrom('durable', 'alive', 'available', 'recovers', 'agree', 'replay', 'a: "b", #c'),
    )
    .map((names) => names.join('/'));
  const failures = fc
    .uniqueArray(
      fc.record({ id, symptomOf: id, known: fc.constant('old') }, { requiredKeys: ['id'] }),
      { selector: (one) => one.id },
    )
    .map((all) => all.map((one) => legacyFailure(one.id, 'it broke', one)));

  it('belong to exactly one cause, which is known only if they are', () => {
    fc.assert(
      fc.property(failures, (properties) => {
        const told = diagnose({ properties }).flatMap((cause) =>
          [...cause.properties, ...cause.symptoms].map((one) => `${one.id} ${cause.known}`),
        );
        expect(told.sort()).toEqual(properties.map((one) => `${one.id} ${one.known}`).sort());
      }),
    );
  });

  it('are all known with the lines for known.yaml', () => {
    fc.assert(
      fc.property(failures, (properties) => {
        const report = reportWith(...properties, legacyFailure('headers'));
        const yaml = diagnose(decide(report, [], '2026-04-30'))
          .flatMap(({ knownYaml }) => knownYaml)
          .join('\n');
        const marked = decide(report, parseKnownFailures(yaml), '2026-04-30');
        expect(marked.properties.filter(({ known }) => known === undefined)).toEqual([]);
      }),
    );
  });
});

it.each([
  ['kv/agree', 'verify --workload kv,txn --seed s', 'verify --seed s --only kv'],
  ['requests-alive-2', 'verify --only requests,workloads', 'verify --only requests'],
  ['situations/a', 'verify --situation a,b --situation-seconds 5', 'verify --only a'],
  ['lag/agree', 'chaos kill lag --seed s', 'chaos lag --seed s'],
  ['memory-sizes/agree', 'chaos kill memory --seed s', 'chaos memory --seed s'],
  ['peak', 'compare a b', 'compare a b'],
])('%s of "%s" is repeated by "%s"', (id, command, again) => {
  expect(reproduceCommand(legacyFailure(id), { command: `crucible ${command}` })).toBe(
    `crucible ${again}`,
  );
});
