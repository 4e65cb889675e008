/** Tests which changes of a record fail a run, and how far their acceptance reaches. */
import { decide, overallVerdict, parseKnownFailures, updateKnown } from '../../../reports';
import { changeSections } from '../../../reports/result/changeText';
import { callers } from './calls/settings';
import type { Fact } from './facts';
import {
  always,
  call,
  compare,
  rejected,
  row,
  served,
  store,
  storedText,
  surviving,
  type Behaviour,
} from './testing/fakeRecords';
import type { Seen } from '../sampleCalls/seen';

it.each<[Fact['kind'], string, Seen, Seen]>([
  ['call', 'Range', { 'kvs.value': '1' }, { 'kvs.value': '-' }],
  ['call', 'Range', { count: '2', more: 'true' }, { count: '1' }],
  ['call', 'Txn', { 'responses.responsePut.prevKv.key': 'a' }, {}],
  ['call', 'Watch', { events: '2 items' }, { events: '1 item' }],
  ['call', 'Put', { 'after.keys': 'a' }, {}],
  ['call', 'Put', {}, { 'http.namesBeyondSchema': 'raftTerm' }],
  ['files', 'defragmentation', { 'sync member/snap': 'x' }, {}],
  ['files', 'defragmentation', { 'sync member/snap': 'x and y' }, { 'sync member/snap': 'x' }],
  ['flag', '--help', { '--max-wals': "'5'" }, {}],
])('a %s of %s that had %j and has %j is a regression', async (kind, subject, was, is) => {
  const [old, now] = [was, is].map((seen) => always(call(subject, seen, { kind })));
  for (const baseline of [old!, await storedText(old!)])
    expect((await compare(baseline, now!)).findings).toMatchObject([{ outcome: 'regression' }]);
});

it.each([
  [
    ['http.errorNames', 'code, error, message', 'code, message'],
    'Other changes: Put no longer returns the JSON field "error" in errors',
  ],
  [
    ['http.namesBeyondSchema', 'a', 'a, b, c'],
    `Regressions: Put now returns the JSON fields "b" and "c" beyond the API's schema`,
  ],
])("a title names the gateway's fields that have changed: %j", async ([field, was, is], title) => {
  const build = (names: string) => always(call('Put', { [field!]: names }));
  expect((await compare(build(was!), build(is!))).lines).toEqual([title]);
});

it('a change of data does not hide a neutral change of a field with the same name', async () => {
  const build = (version: string) =>
    always(call('Status', { version }), call('Range', { 'kvs.version': version }));
  const { lines } = await compare(build('1'), build('2'));
  expect(lines.map((line) => line.split(' returns')[0])).toEqual([
    'Regressions: Range',
    'Other changes: Status',
  ]);
});

describe('a member that does not serve after its restart', () => {
  const silent =
    (isNamed = true): Behaviour =>
    (_, recording) => {
      if (isNamed) recording.addNoService([]);
      recording.add(call('Put', served));
      throw new Error('waited in vain');
    };

  it('is a regression', async () => {
    expect(await compare(surviving, silent())).toMatchObject({
      lines: ['Regressions: A member did not serve after its restart'],
      doubt: undefined,
    });
  });

  it('is no change since an older record, which has only the failure of its part', async () => {
    const compared = await compare(await storedText(silent(false)), silent());
    expect(compared).toMatchObject({ findings: [], doubt: undefined });
  });
});

describe('an accepted change', () => {
  const rejecting = (...limits: number[]) =>
    [2, 3, 9].map((limit) =>
      call('Range', limits.includes(limit) ? rejected : served, { form: `limit=${limit}` }),
    );
  const runOf = async (...facts: Fact[]) => {
    const old = always(...rejecting(), row({ result: 'works', Range: 'a' }));
    const { checks, ...baseline } = await compare(old, always(...facts));
    return {
      properties: checks,
      notes: [],
      target: store,
      baseline: { ...baseline, target: store },
    };
  };
  const decided = async (text: string, ...facts: Fact[]) =>
    decide(await runOf(...facts), parseKnownFailures(text), '2027-01-01');
  const accepting = async (...facts: Fact[]) =>
    updateKnown('', await runOf(...facts), '2027-01-01').text;

  it.each([
    [[3, 9], 'ok'],
    [[9], 'ok'],
    [[2, 3, 9], 'fail'],
  ])('of the limits 3 and 9 gives a change of %j the verdict %s', async (limits, verdict) => {
    const { properties } = await decided(
      await accepting(...rejecting(3, 9)),
      ...rejecting(...limits),
    );
    expect(overallVerdict(properties)).toBe(verdict);
  });

  it('still covers its request in a setting that the record has gained since', async () => {
    const build = (seen: Seen) =>
      always(
        ...[[], [callers.laggard]].map((conditions) =>
          call('Range', seen, { form: 'limit=9', conditions }),
        ),
      );
    const { checks } = await compare(build(served), build(rejected));
    expect(checks[0]!.finding!.facts).toEqual(['9d00n']);
  });

  it('keeps the checksums that known.yaml files have stored', async () => {
    expect(await accepting(...rejecting(9))).toContain('facts: [9d00n]');
  });

  it('of an older file still covers the fields that shared its entry', async () => {
    const build = (count: string) =>
      always(call('Range', { count }), call('Range', { count, more: count }, { form: 'limit=2' }));
    const { checks } = await compare(build('1'), build('2'));
    const verdictWith = (finding: string) =>
      overallVerdict(
        decide({ properties: checks, notes: [], target: store }, [{ finding, reason: '' }], '')
          .properties,
      );
    expect(checks).toHaveLength(2);
    expect(['changed:Range.count', 'changed:Range.more'].map(verdictWith)).toEqual(['ok', 'fail']);
  });

  it('covers a row with its error only if the user has seen that row', async () => {
    const facts = [...rejecting(9), row({ result: 'unsupported', Range: 'b' }, [rejected.error])];
    const report = await decided(await accepting(...rejecting(9)), ...facts);
    expect(overallVerdict(report.properties)).toBe('fail');
    expect(changeSections(report)[0]!.items[0]!.text).toContain('The row "put and get"');
    const text = await accepting(...facts);
    expect(parseKnownFailures(text)).toHaveLength(1);
    expect(overallVerdict((await decided(text, ...facts)).properties)).toBe('ok');
  });
});
