/** An entry accepts what its author saw: amounts are bounds, and wide entries are narrowed. */
import { causeOfKind } from '../../../models/check';
import { findingKinds, findingOf, type Finding } from '../../../models';
import { wrongGuard } from '../../../models/rules/singleKeys';
import { overallVerdict } from '../../result/runReport';
import { decide } from '../decide';
import { diagnose } from '../diagnose';
import { legacyFailure, reportWith } from '../testing';
import { parseKnownFailures } from './knownFailures';
import { updateKnown } from './knownUpdate';

const TODAY = '2027-01-04';
const OWN = 'reason: ours, until: 2027-02-01';

function leak(bytes: number, allocations = ['cache.Add'], request = 'Range'): Finding {
  const otherSignatures = [`leak:${request}`];
  return findingOf(findingKinds.leak, {
    observed: 'it grows',
    signature: `leak:${allocations[0]}`,
    formerSignature: 'memory-after-much-work',
    size: { bytes },
    leak: { allocations, mainAllocations: allocations, requests: [], otherSignatures },
  });
}

const guard = (cause: string) => findingOf(causeOfKind(wrongGuard, cause), { observed: cause });
const runWith = (...findings: Finding[]) =>
  reportWith(...findings.map((finding, i) => legacyFailure(`leaks-${i + 2}`, '', { finding })));
const accept = (text: string, ...findings: Finding[]) =>
  updateKnown(text, runWith(...findings), TODAY, false).text;
const decided = (text: string, ...findings: Finding[]) =>
  decide(runWith(...findings), parseKnownFailures(text), TODAY);
const verdictOf = (text: string, ...findings: Finding[]) =>
  overallVerdict(decided(text, ...findings).properties);

describe('an accepted leak of 430 bytes', () => {
  const known = accept('', leak(430));

  it.each([
    ['up to twice its size', leak(860), 'ok'],
    ['more than twice its size', leak(870), 'fail'],
    ['other code in the same request', leak(430, ['index.Put']), 'fail'],
    ['other code beside its own', leak(800, ['cache.Add', 'index.Put']), 'fail'],
    ['goroutines', { ...leak(430), size: { bytes: 430, goroutines: 1 } }, 'fail'],
  ])('with %s gives the verdict %#', (_, finding, verdict) => {
    expect(verdictOf(known, finding)).toBe(verdict);
  });

  it('hides no open files that have its signature', () => {
    const withFiles = { ...leak(430), size: { bytes: 430, files: 1 } };
    expect(verdictOf(known, leak(430), withFiles)).toBe('fail');
    expect(verdictOf(accept(known, leak(430), withFiles), leak(430), withFiles)).toBe('ok');
  });

  it('says how it has grown, and can be accepted again', () => {
    expect(decided(known, leak(49_000)).notes.join()).toContain('grown from 430 to 49000');
    expect(verdictOf(accept(known, leak(49_000)), leak(49_000))).toBe('ok');
  });
});

it('the line of a release accepts a leak only up to twice its listed size', () => {
  const known = parseKnownFailures(`- { release: etcd 3.7.5, ${OWN} }`);
  const target = { name: 'etcd', version: '3.7.5', how: '', memberCount: 3 };
  const verdictAt = (bytes: number) => {
    const run = { ...runWith(leak(bytes, ['cache.cache.Add'], 'Range@proxy')), target };
    return overallVerdict(decide(run, known, TODAY).properties);
  };
  expect([verdictAt(430), verdictAt(49_000)]).toEqual(['ok', 'fail']);
});

describe('a known defect that leaks in the members, and far more in the proxy', () => {
  const DEFECT = 'etcd:compacted-watches-are-kept';
  const target = { name: 'etcd', version: '3.7.5', how: '', memberCount: 3 };
  const inMember = leak(410, ['mvcc.watchableStore.watch'], 'compacted-watch');
  const inProxy = {
    ...leak(0, ['grpcproxy.newWatchBroadcasts'], 'compacted-watch@proxy'),
    size: { bytes: 2_300, goroutines: 1 },
  };
  const etcdWith = (...findings: Finding[]) => ({ ...runWith(...findings), target, notes: [] });
  const both = etcdWith(inMember, inProxy);

  it('is one finding', () => {
    expect(diagnose(both).map(({ signature }) => signature)).toEqual([DEFECT]);
  });

  it("can be accepted if the profile has not located the members' leak", () => {
    const unlocated = { ...leak(0, [], 'compacted-watch'), size: { anonymous: 900 } };
    const run = etcdWith(unlocated, inProxy);
    const known = parseKnownFailures(updateKnown('', run, TODAY, false).text);
    expect(known.map(({ finding }) => finding)).toEqual([DEFECT]);
    expect(overallVerdict(decide(run, known, TODAY).properties)).toBe('ok');
  });

  describe('in the single entry that an earlier version wrote for both leaks', () => {
    const old =
      `- { finding: ${DEFECT}, ${OWN}, size: { bytes: 2300, goroutines: 1 }, ` +
      'allocations: [mvcc.watchableStore.watch, grpcproxy.newWatchBroadcasts] }\n';
    const grown = etcdWith({ ...inMember, size: { bytes: 4_100 } }, inProxy);
    const verdictOn = (run: typeof both, text: string) =>
      overallVerdict(decide(run, parseKnownFailures(text), TODAY).properties);

    it("passes, unless a member keeps more than twice the members' listed size", () => {
      expect([verdictOn(both, old), verdictOn(grown, old)]).toEqual(['ok', 'fail']);
    });

    it('can be accepted again once it has grown', () => {
      expect(verdictOn(grown, updateKnown(old, grown, TODAY, false).text)).toBe('ok');
    });
  });

  describe.each([
    ['an empty file', ''],
    ['an entry without a size', `- { finding: ${DEFECT}, ${OWN} }\n`],
  ])('once it is accepted in %s', (_, old) => {
    const { text } = updateKnown(old, both, TODAY, false);
    const decidedOn = (run: typeof both) => decide(run, parseKnownFailures(text), TODAY);

    it('passes without a warning, and needs no further entry', () => {
      const { properties, notes } = decidedOn(both);
      expect([overallVerdict(properties), notes]).toEqual(['ok', []]);
      expect(updateKnown(text, both, TODAY, false).text).toBe(text);
    });

    it.each([{ bytes: 4_100 }, { bytes: 410, goroutines: 1 }])(
      'fails if a member keeps %j, although the proxy may',
      (size) => {
        const { properties, notes } = decidedOn(etcdWith({ ...inMember, size }, inProxy));
        expect(overallVerdict(properties)).toBe('fail');
        expect(notes).toEqual([expect.stringContaining('have grown from')]);
      },
    );
  });
});

describe('an entry of an earlier version', () => {
  const [mild, other, severe] = [guard('mild'), guard('other'), guard('severe')];

  it('still accepts each cause, and names them in a warning', () => {
    const { properties, notes } = decided(`- { finding: guards, ${OWN} }`, mild, severe);
    expect(overallVerdict(properties)).toBe('ok');
    expect(notes.join()).toMatch(/warning: the known failure guards .*--update-known/);
  });

  it.each([
    `- { finding: guards, ${OWN} } # a comment\n`,
    '- finding: "guards" # a comment\n  reason: ours\n  until: 2027-02-01\n',
    `- { finding: other, also: [guards], ${OWN} } # a comment\n`,
    '- guards # a comment\n',
  ])('is narrowed to the causes that were seen: %j', (old) => {
    const known = accept(old, mild, other);
    expect(known).toContain('# a comment');
    expect(decided(known, mild, other).notes.join()).not.toContain('warning');
    expect([verdictOf(known, mild, other), verdictOf(known, severe)]).toEqual(['ok', 'fail']);
    expect(accept(known, mild, other)).toBe(known);
  });

  it.each(['memory-after-much-work', 'leak:Range', 'leak:cache.Add'])(
    'gets a bound, and keeps its reason and its date: %s',
    (name) => {
      const old = `- finding: ${name}\r\n  reason: ours\r\n  until: 2027-02-01\r\n`;
      expect(verdictOf(old, leak(49_000))).toBe('ok');
      expect(parseKnownFailures(accept(old, leak(430)))).toEqual([
        {
          finding: 'leak:cache.Add',
          size: { bytes: 430 },
          allocations: ['cache.Add'],
          reason: 'ours',
          until: '2027-02-01',
        },
      ]);
    },
  );
});

it.each([
  [`- { finding: memory, size: 430, ${OWN} }`, 'size must have amounts'],
  [`- { finding: memory, size: { bytes: many }, ${OWN} }`, 'size must have amounts'],
  [`- { check: leaks, size: { bytes: 1 }, ${OWN} }`, 'only an entry with a "finding"'],
])('the entry %s is rejected', (text, message) => {
  expect(() => parseKnownFailures(text)).toThrow(message);
});
