/** Tests what a reader sees of a change: which facts share it, its example, and its place. */
import { changeSections, regressionCount } from '../../../reports/result/changeText';
import { changeMarkdown } from '../../../reports/write/changeLists';
import { callers } from './calls/settings';
import type { Fact } from './facts';
import { ALL_COUNTERS } from './parts/counters';
import { DEPRECATED } from './parts/flags';
import {
  always,
  call,
  compare,
  crashing,
  denied,
  rejected,
  served,
  store,
  storedText,
  surviving,
  type Behaviour,
} from './testing/fakeRecords';
import type { Seen } from '../sampleCalls/seen';

const status = (version: string, more = {}) => call('Status', { ...served, version, ...more });

describe('an example', () => {
  it('has the simplest request that differs, its conditions and both responses', async () => {
    const build = (seen: Seen) =>
      always(
        call('Range', served),
        call('Range', seen, { form: 'limit=2', conditions: [callers.reader, 'at a follower'] }),
        call('Range', seen, { form: 'limit=2', conditions: [callers.reader] }),
        call('Range', seen, { form: 'limit=2', conditions: [callers.root] }),
      );
    expect((await compare(build({ ...served, count: '3' }), build(denied))).examples).toEqual([
      [
        'Range {key: "a", range_end: "c", limit: 2} for a user who may only read',
        '- served (count: 3)',
        '+ denied (permissionDenied: permission denied)',
        'also for root',
        '3 differences in all, of Range',
      ],
    ]);
  });

  it('shows a lost event apart from a new version, with the names of its types', async () => {
    const watch = (seen: Seen) => call('Watch', { ...served, ...seen });
    const { lines, examples } = await compare(
      always(
        status('3.7.5'),
        watch({ events: '2 items', 'events.type': '1, -', 'events.kv.version': '-, 1' }),
      ),
      always(status('3.7.6'), watch({ events: '1 item', 'events.kv.version': '1' })),
    );
    expect(lines).toEqual([
      'Regressions: Watch returns fewer events',
      'Other changes: Status returns another version',
    ]);
    expect(examples[0]).toContain('- events.type: DELETE, PUT');
  });

  it('shows the part of a long effect that differs', async () => {
    const build = (end: string) =>
      always(
        call('Put', { ...served, 'after.keys': `kvs.key: ${'a, '.repeat(80)}; kvs.lease: ${end}` }),
      );
    expect((await compare(build('1'), build('2'))).examples[0]).toContain(
      '+ after.keys: kvs.lease: 2',
    );
    expect((await compare(await storedText(build('1')), build('1'))).lines).toEqual([]);
    expect((await compare(await storedText(build('1')), build('2'))).lines).toHaveLength(1);
  });

  it('stays text in Markdown', () => {
    const items = [{ text: 'a', example: ['- ```', '+ <b>'] }];
    expect(changeMarkdown({ kind: 'changed', title: '', items }).at(-1)).toBe(
      '  ````diff\n  - ```\n  + <b>\n  ````',
    );
  });
});

describe('two facts share an entry', () => {
  const linesOf = async (was: readonly Fact[], is: readonly Fact[]) =>
    (await compare(always(...was), always(...is))).lines;

  it('if one field of one message has changed, in whichever call', async () => {
    const build = (count: string) => [
      call('Range', { count }),
      call('Txn', { 'responses.response.responseRange.count': count }),
    ];
    expect(await linesOf(build('1'), build('2'))).toHaveLength(1);
  });

  it('but not if it has changed in two ways, and then each has its own name', async () => {
    const build = (a: string, b: string) =>
      always(call('Range', { count: a }), call('Range', { count: b }, { form: 'limit=2' }));
    const { responses } = await compare(build('2', '2'), build('1', '3'));
    expect(new Set(responses.map(({ signature }) => signature)).size).toBe(2);
  });

  it('but not if only the names of their fields are equal', async () => {
    const build = (TTL: string) => [call('LeaseGrant', { TTL }), call('LeaseKeepAlive', { TTL })];
    expect(await linesOf(build('1'), build('2'))).toHaveLength(2);
  });

  it('but not if two calls are now denied to different callers', async () => {
    const build = (seen: Seen) => [
      ...['Alarm', 'Status'].map((name) => call(name, seen, { conditions: [callers.guest] })),
      call('Status', seen, { conditions: [callers.reader] }),
    ];
    expect(await linesOf(build(served), build(denied))).toHaveLength(2);
  });

  it('and a field that changes only with another is in the example of that one', async () => {
    const build = (order: string) =>
      always(call('Range', { 'kvs.key': order, 'kvs.value': order }));
    const { examples } = await compare(build('a, b'), build('b, a'));
    expect(examples).toEqual([expect.arrayContaining(['+ kvs.key: b, a', '+ kvs.value: b, a'])]);
  });
});

it('the versions have the heading, and an entry only if their change fails the run', async () => {
  const builds = [always(status('3.7.5', { leader: 'set' })), always(status('3.7.6'))] as const;
  const textsOf = async (failsOnChange: boolean) => {
    const baseline = {
      ...(await compare(...builds, { failsOnChange })),
      target: { ...store, version: '3.7.5' },
    };
    return changeSections({ baseline, target: { ...store, version: '3.7.6' } }).flatMap(
      ({ items }) => items.map(({ text }) => text),
    );
  };
  expect(await textsOf(false)).toEqual(['Status no longer returns leader']);
  expect(await textsOf(true)).toHaveLength(2);
});

it('every removed flag comes first, and malformed requests come last', async () => {
  const flags = Array.from('abcdefgh', (letter) => `--${letter}`);
  const help = (names: string[], form = '') =>
    call('--help', Object.fromEntries(names.map((one) => [one, 'none'])), { kind: 'flag', form });
  const build = (seen: Seen, ...more: Fact[]) =>
    always(
      call('Range', seen, { form: 'sort_order=99' }),
      call('Put', { ...seen, ...(seen.error && { error: 'other' }) }),
      ...more,
    );
  const compared = await compare(
    build(served, help([...flags, '--old']), help([], DEPRECATED)),
    build(rejected, help(['--old', '--new']), help(['--old'], DEPRECATED)),
  );
  expect(compared.lines).toEqual([
    `Regressions: Removed flags: ${flags.join(', ')}`,
    'Regressions: Put is now rejected',
    'Other changes: Newly deprecated flag: --old',
    'Other changes: The help now lists --new',
    'Regressions in malformed requests: Range with sort_order=99 is now rejected',
  ]);
  expect(regressionCount({ baseline: { ...compared, target: store } })).toBe('3 regressions');
});

it('the result of the upgrade is stated, even if it has passed', async () => {
  const build = always(
    ...['upgrade', 'rollback'].map((roll) => call(roll, served, { kind: 'upgrade' })),
  );
  expect((await compare(build, build, { names: ['upgrade'] })).lines).toEqual([
    'Rolling upgrade: The upgrade passed, and the rollback passed',
  ]);
});

it.each([
  ['reference', 'Regressions: A member crashed in kv.sort after Range with sort_order=99', 4],
  ['etcd', 'Regressions: A member crashed in kv.sort', 0],
])(
  'the title and the example of a crash of %s name its request only if that is no secret',
  async (name, line, length) => {
    const stores = { target: { name }, baseline: { name } };
    expect(await compare(surviving, crashing(), { stores })).toMatchObject({
      lines: [line],
      examples: [{ length }],
    });
  },
);

it('a further request that causes an old crash is in no example', async () => {
  const build =
    (seen: Seen): Behaviour =>
    (...given) => [...crashing()(...given), call('Txn', seen, { form: 'no field' })];
  const { lines, examples } = await compare(build(served), build({ outcome: 'crash' }));
  expect(lines[0]).toContain('Txn can now stop a member');
  expect(JSON.stringify([lines, examples])).not.toMatch(/no field|\{\}|99/);
});

it('a change is announced once, before a later part is recorded', async () => {
  const events: string[] = [];
  const build =
    (seen: Seen): Behaviour =>
    (_, __, part) => [call('Put', seen, { conditions: part === 'a' ? [] : ['at a follower'] })];
  const parts = [{ name: 'a', isLeading: true }, { name: 'b' }];
  const hasTime = () => events.push('a part starts') > 0;
  await compare(build(served), build(rejected), {
    parts,
    hasTime,
    onChange: (line) => events.push(line),
  });
  expect(events).toEqual(['a part starts', 'REGRESSION: Put is now rejected', 'a part starts']);
});

describe('what a member keeps', () => {
  const counters = (names: string[], seen: Seen) =>
    always(
      ...[
        call(ALL_COUNTERS, Object.fromEntries(names.map((one) => [one, '']))),
        call('Put', seen),
      ].map((one) => ({ ...one, kind: 'counter' as const })),
    );

  it('a counter that stops counting is a change, but a new counter is none of a call', async () => {
    const old = counters(['puts'], { puts: '1' });
    expect(await compare(old, counters(['puts'], {}))).toMatchObject({
      lines: ['Other changes: Put moves puts differently'],
      examples: [['Put {key: "a", value: "2"}', '- puts: 1', '+ puts: 0']],
    });
    expect(
      (await compare(old, counters(['puts', 'new'], { puts: '1', 'new{a="b"}': '1' }))).lines,
    ).toEqual([]);
  });

  it.each([
    [190, []],
    [210, ['Other changes: A member allocates at least twice as many objects for each put']],
    [45, ['Other changes: A member allocates at most half as many objects for each put']],
  ])('%i allocations in place of about 100 give %j', async (count, lines) => {
    const build =
      (usual: number): Behaviour =>
      (run) => [
        call('Put', { objects: String(usual + (run % 3)) }, { kind: 'allocation', form: 'put' }),
      ];
    for (const old of [build(100), await storedText(build(100))])
      expect((await compare(old, build(count))).lines).toEqual(lines);
  });
});
