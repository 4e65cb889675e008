import { decide } from '../../../reports';
import { Undecided, Unsupported } from '../../stage';
import { Random } from '../../time/random';
import { MachineBusy } from '../../time/clock';
import { callers, ways } from './calls/settings';
import type { Fact } from './facts';
import { UNLISTED } from './parts/flags';
import { parseRecord } from './stored/read';
import { recordText } from './stored/write';
import {
  always,
  call,
  compare,
  crashing,
  denied,
  rejected,
  row,
  served,
  store,
  storedText,
  surviving,
  type Behaviour,
} from './testing/fakeRecords';
import type { Seen } from '../sampleCalls/seen';

describe('one change is one line', () => {
  const byCaller = (subject: string, allowed: string[]) =>
    Object.entries(callers).flatMap(([name, condition]) =>
      ['', 'linearizable=true'].map((form) =>
        call(subject, allowed.includes(name) ? served : denied, { form, conditions: [condition] }),
      ),
    );
  const everyone = Object.keys(callers);

  it.each([
    [everyone, ['root'], 'MemberList now needs the root role'],
    [['root'], everyone, 'MemberList no longer needs the root role'],
    [everyone, everyone.slice(2), 'MemberList now needs a login'],
    [['root', 'guest'], ['root'], 'MemberList is now denied for a user without roles'],
  ])('if a call was open to %j and is now open to %j', async (was, is, line) => {
    const { lines } = await compare(
      always(...byCaller('MemberList', was)),
      always(...byCaller('MemberList', is)),
    );
    expect(lines).toEqual([`Regressions: ${line}`]);
  });

  it('if one way in changes many calls, each in its own manner', async () => {
    const calls = (seenOf: (name: string) => Seen) =>
      always(
        ...Array.from('ABCDEFGHIJ', (name) =>
          call(name, seenOf(name), { conditions: [ways.proxy] }),
        ),
      );
    const { lines } = await compare(
      calls(() => served),
      calls((error) => ({ ...rejected, error })),
    );
    expect(lines).toEqual([expect.stringContaining(ways.proxy)]);
  });

  it('whose name does not accept the same change of a further call', async () => {
    const nameOf = async (...calls: string[]) => {
      const [old, now] = [everyone, ['root']].map((allowed) =>
        always(...calls.flatMap((one) => byCaller(one, allowed))),
      );
      return (await compare(old!, now!)).checks.map(({ finding }) => finding!.signature);
    };
    const [one, two] = [await nameOf('Alarm'), await nameOf('Alarm', 'Status')];
    expect([one, two]).toEqual([
      ['changed:Alarm:served:permissionDenied-permission-denied'],
      [expect.any(String)],
    ]);
    expect(two).not.toEqual(one);
  });

  it.each<[Fact['kind'], string, Seen, Seen, string]>([
    [
      'files',
      'defragmentation',
      {},
      { 'sync member/snap': 'x' },
      'During defragmentation, a member now syncs member/snap',
    ],
    ['metric', '/metrics', { a: 'gauge{}', b: 'gauge{}' }, {}, 'Removed metrics: a, b'],
    [
      'flag',
      '--help',
      { '--max-wals': "'5'" },
      { '--max-wals': "'1'" },
      'The help gives --max-wals another default',
    ],
    ['call', 'Status', { version: '2' }, { version: '1' }, 'Status returns a lower version'],
    ['call', 'Put', rejected, served, 'Put is now served'],
    [
      'flag',
      '--help',
      { '--max-wals': "'5'" },
      { '--max-wals': UNLISTED },
      'The help no longer lists --max-wals, which the build still accepts',
    ],
    ['call', 'Watch', { 'empty.header': '{}' }, {}, 'Watch no longer returns empty.header'],
    ['upgrade', 'rollback', served, rejected, 'A rollback to the baseline fails: out of sync'],
  ])('that fails only on request, for a %s of %s', async (kind, subject, was, is, line) => {
    const builds = [
      always(call(subject, was, { kind })),
      always(call(subject, is, { kind })),
    ] as const;
    expect(await compare(...builds)).toMatchObject({
      lines: [`Other changes: ${line}`],
      checks: [],
    });
    const { checks } = await compare(...builds, { failsOnChange: true });
    const entry = { finding: checks[0]!.finding!.signature, reason: 'wanted' };
    expect(decide({ properties: checks, notes: [], target: store }, [entry], '')).toMatchObject({
      properties: [{ known: 'wanted' }],
      notes: [],
    });
  });

  it('that is confirmed only once, and takes in the rows that it explains', async () => {
    const parts: string[] = [];
    const build =
      (seen: Seen, own: Fact): Behaviour =>
      (_, __, part) => {
        parts.push(part);
        return part === 'rows'
          ? [own]
          : [call('Put', seen, { conditions: part === 'a' ? [] : [ways.proxy] })];
      };
    const { lines } = await compare(
      build(served, row({ result: 'works', Put: 'a' })),
      build(rejected, row({ result: 'unsupported', Put: 'b' }, [rejected.error])),
      { names: ['a', 'b', 'rows'] },
    );
    expect(lines).toEqual(['Regressions: Put is now rejected (explains 1 other failure)']);
    expect(parts.filter((part) => part === 'b')).toHaveLength(2);
  });

  it('although a write of a plan changes all later responses', async () => {
    const step = (mayWrite: boolean) => ({
      step: { mayWrite, plan: { cluster: { members: 1 }, steps: [] } },
    });
    const plan =
      (seen: Seen, count: string): Behaviour =>
      (run) => [
        call('LeaseGrant', { ...served, ID: `${count} ${run}` }, step(true)),
        call('Put', seen, step(true)),
        call('Range', { ...served, count }, step(false)),
      ];
    expect((await compare(plan(served, '1'), plan(rejected, '0'))).lines).toEqual([
      expect.stringContaining('Put is now rejected'),
    ]);
  });
});

it.each<[Seen, Seen, string]>([
  [
    { result: 'works' },
    { result: 'differs' },
    'Regressions: The row "put and get" now differs from etcd',
  ],
  [
    { result: 'wrong', how: 'a', Put: '1' },
    { result: 'wrong', how: 'b', Put: '2' },
    'Regressions: The row "put and get" is wrong in a new way',
  ],
  [
    { result: 'wrong', how: 'a', Put: '1' },
    { result: 'wrong', how: 'b', Put: '1' },
    'In both builds: The row "put and get" fails',
  ],
  [{ result: 'wrong' }, { result: 'works' }, 'Fixed: The row "put and get" now works'],
])('a row that was %j and is %j gives "%s"', async (was, is, line) => {
  expect((await compare(always(row(was)), always(row(is)))).lines).toEqual([line]);
});

it('a wrong row that the baseline cannot test does not pass', async () => {
  const put = call('Put', served);
  const { findings } = await compare(always(put), always(put, row({ result: 'wrong' })));
  expect(findings).toMatchObject([{ signature: 'put and get', outcome: 'untried' }]);
});

it('a text that differs only in the number of its spaces is no change', async () => {
  const build = (errors: string) => always(call('Status', { errors }));
  expect((await compare(build('id:1 alarm:X'), build('id:1  alarm:X'))).lines).toEqual([]);
});

describe('a difference must recur', () => {
  it('so equal builds with a value that a race sets have no change', async () => {
    const random = new Random('races');
    const racing: Behaviour = () => [
      call('Range', { ...served, more: String(random.chance(0.5)) }),
      call('Put', random.chance(0.8) ? served : rejected),
    ];
    for (let i = 0; i < 100; i++)
      expect(await compare(racing, racing)).toMatchObject({ lines: [], doubt: undefined });
  });

  it('but a request that is rejected in most runs is a regression', async () => {
    const { checks } = await compare(always(call('Put', served)), (run) => [
      call('Put', run % 3 === 1 ? served : rejected),
    ]);
    expect(checks).toHaveLength(1);
  });

  it('so one timeout of a row is no change', async () => {
    const flaky: Behaviour = (run) => [row({ result: run === 0 ? 'noResponse' : 'works' })];
    expect(await compare(always(row({ result: 'works' })), flaky)).toMatchObject({
      lines: [],
      doubt: undefined,
    });
  });

  it('and a single crash leaves the comparison undecided', async () => {
    const { lines } = await compare(surviving, (run, ...rest) =>
      (run === 0 ? crashing() : surviving)(run, ...rest),
    );
    expect(lines).toEqual(['Not decided: A member crashed in kv.sort']);
  });
});

it.each([
  ['Regressions', surviving, crashing()],
  ['Fixed', crashing(), surviving],
  ['In both builds', crashing(), crashing('main.check')],
])('a crash is listed under "%s", without its request', async (list, old, now) => {
  expect((await compare(old, now)).lines).toEqual([`${list}: A member crashed in kv.sort`]);
});

it.each([
  ['both builds lack it', new Unsupported('no'), new Unsupported('no'), false],
  ['both builds fail in it', new Undecided('no'), new Undecided('no'), false],
  ['only the target fails in it', undefined, new Undecided('no'), true],
  ['both builds meet an error in it', new Error('no port'), new Error('no port'), true],
  ['only the baseline meets an error in it', new Error('no port'), undefined, true],
  ['the machine is busy', new MachineBusy(), new MachineBusy(), true],
])('a part is counted or doubted if %s', async (_, ofOld, ofNow, isDoubted) => {
  const failing =
    (error: Error | undefined): Behaviour =>
    (_, __, part) => {
      if (error && part === 'b') throw error;
      return [call('Put', served)];
    };
  const { doubt, record } = await compare(failing(ofOld), failing(ofNow), { names: ['a', 'b'] });
  expect([doubt !== undefined, record.skipped.length]).toEqual([isDoubted, isDoubted ? 0 : 1]);
});

it('a part for which there is no time leaves the comparison inconclusive', async () => {
  let count = 0;
  const options = { names: ['a', 'b'], hasTime: () => count++ === 0 };
  expect((await compare(surviving, surviving, options)).doubt).toContain('1 part of the record');
});

describe('a stored record', () => {
  it.each([
    ['a denied request that is served', denied, served],
    ['another value', { 'kvs.value': '1' }, { 'kvs.value': '2' }],
  ])('shows %s in two starts of three', async (_, was, is) => {
    const text = await storedText(always(call('Range', was)));
    const { checks } = await compare(text, (run) => [call('Range', run % 3 === 1 ? was : is)]);
    expect(checks).toHaveLength(1);
  });

  it('marks what varies, and still shows a change beside it', async () => {
    const build =
      (count: string): Behaviour =>
      (run) => [call('Range', { ...served, id: String(run), count })];
    const text = await storedText(build('1'));
    expect(await compare(text, build('1'))).toMatchObject({ lines: [], record: { varying: 1 } });
    expect((await compare(text, build('2'))).responses).toMatchObject([
      { signature: 'Range.count' },
    ]);
  });

  it('of format 1 is not compared in the details that it lacks', async () => {
    const text = [
      { format: 'raft-crucible record 1' },
      { part: 'a', signatures: [] },
      ['Put', [], [''], served],
      { end: true },
    ];
    const old = text.map((line) => JSON.stringify(line)).join('\n');
    const detailed = { ...served, 'http.status': '200' };
    expect((await compare(old, always(call('Put', detailed)))).lines).toEqual([]);
    expect((await compare(old, always(call('Put', { ...detailed, x: '1' })))).lines).toHaveLength(
      1,
    );
    const own = await storedText(always(call('Put', served)));
    expect((await compare(own, always(call('Put', detailed)))).lines).toHaveLength(1);
  });

  it('knows a panic by the signature that an earlier release gave it', async () => {
    const text = (await storedText(crashing())).replace(/crash:[^"]+/, 'crash:kv.sort@00000000');
    const formerly = ['crash:kv.sort@00000000-11111111'];
    expect((await compare(text, crashing('main.serve', formerly))).lines).toEqual([
      'In both builds: A member crashed in kv.sort',
    ]);
  });

  it('says which parts it lacks', async () => {
    const text = await storedText(surviving);
    const { lines, doubt } = await compare(text, surviving, { names: ['a', 'b'] });
    expect(doubt).toBeUndefined();
    expect(lines).toEqual(["Not compared: 1 of the record's 2 parts; use --update-known"]);
  });

  it('knows a crash without its request', async () => {
    const text = await storedText(crashing());
    expect(text).not.toMatch(/Range|99/);
    expect((await compare(text, crashing())).checks).toEqual([]);
    expect((await compare(await storedText(surviving), crashing())).checks).toHaveLength(1);
  });

  it('is read with any line ends, and refused if it is damaged', async () => {
    const text = await storedText(surviving);
    expect(recordText(parseRecord(text.replaceAll('\n', '\r\n')))).toBe(text);
    for (let length = 0; length < text.length - 1; length++)
      expect(() => parseRecord(text.slice(0, length))).toThrow(/format|end/);
    expect(() => parseRecord(text.replace('[["Put"', '<<<<<<< HEAD\n[["Put"'))).toThrow('line 3');
  });
});
