/** The option `raft` checks async nodes, and the members of the manual's example. */

import fc from 'fast-check';

import { raftTest } from '../../properties/propertyApi/protocols';
import {
  exampleRaft,
  ExampleRaftNode,
  type ExampleRaftOptions,
  type SavedState,
} from '../../properties/propertyApi/stores/raft';
import { models } from '..';
import { readPage } from '../testing/manual';
import * as property from '.';
import { linearizable, type NodeStart, type Request } from '.';
import { propertyFailureOf } from './testing';

const search = { seed: 1, shrinks: false, diagram: false } as const;

type Output = ReturnType<ExampleRaftNode['step']>;
type Message = Parameters<ExampleRaftNode['step']>[0];
type Emit = (output: Output) => void;
type Style = (run: () => Output | undefined, emit: Emit) => Output | void | Promise<Output | void>;

function testOf(style: Style, bug?: ExampleRaftOptions['bug']) {
  const start = (self: NodeStart<SavedState> & { emit: Emit }) => {
    const node = new ExampleRaftNode(self, { bug });
    return {
      node,
      tick: () => style(() => node.tick(), self.emit),
      step: (message: Message, from: number) => style(() => node.step(message, from), self.emit),
      request: (request: Request, id: number) => style(() => node.request(request, id), self.emit),
    };
  };
  const stateOf = ({ node }: ReturnType<typeof start>) => exampleRaft.stateOf(node);
  const raft = { promiseOf: exampleRaft.promiseOf, stateOf };
  return { ...raftTest({}, { count: 3 }), ...search, nodes: { count: 3, start }, raft };
}

const styles: Record<string, Style> = {
  'returns promises': (run) => Promise.resolve().then(run),
  'emits from a promise': (run, emit) => void Promise.resolve().then(() => emit(run() ?? {})),
  'emits from nextTick': (run, emit) => process.nextTick(() => emit(run() ?? {})),
};

it.each(Object.keys(styles))('a node that %s fails only if it has a bug', async (name) => {
  await linearizable({ ...testOf(styles[name]!), numRuns: 20 });
  const broken = linearizable(testOf(styles[name]!, 'the log is not saved'));
  await expect(broken).rejects.toThrow(/^node \d has lost entry/);
});

it('an unrelated promise, as from logging, changes nothing in the trace', async () => {
  const storyOf = async (style: Style) =>
    (await propertyFailureOf(linearizable(testOf(style, 'the log is not saved')))).story;
  const story = await storyOf((run) => run());
  expect(story).toMatch(/append arrives.* \(term=\d+ afterTerm=\d+ commit=\d+.* after=\d+/);
  expect(await storyOf((run) => (void Promise.resolve(), run()))).toBe(story);
});

it('the rejection of a method fails the run', async () => {
  const test = linearizable(testOf(() => Promise.reject(new Error('broken'))));
  await expect(test).rejects.toThrow(/^node \d failed with .*broken/);
});

it('a state that is not ready needs "isReady", and is no evidence', async () => {
  const test = { ...testOf((run) => run()), numRuns: 5 };
  const raft = { promiseOf: () => undefined, stateOf: () => undefined as never };
  await expect(linearizable({ ...test, raft })).rejects.toThrow('add "raft.isReady"');
  const neverReady = linearizable({ ...test, raft: { ...raft, isReady: () => false } });
  await expect(neverReady).rejects.toThrow('a leader was elected');
});

type Edit = readonly [right: string | RegExp, wrong: string];

/** Runs the test of docs/example, with changes in its node or its glue. */
function runExample(edits: readonly Edit[], overrides: object = {}): Promise<void> {
  let running!: Promise<void>;
  const module = { exports: {} };
  const packages: Record<string, unknown> = {
    'fast-check': fc,
    'raft-crucible': { models },
    'raft-crucible/property': {
      ...property,
      linearizable: (options: property.StoreOptions<unknown, unknown>) =>
        linearizable({ ...options, ...search, numRuns: 40, ...overrides }),
    },
  };
  const globals = {
    module,
    require: (name: string) => packages[name] ?? module.exports,
    test: (_: string, run: () => Promise<void>) => (running = run()),
  };
  let sources = ['raft.js', 'raft.test.js'].map((file) => readPage(`docs/example/${file}`));
  for (const [right, wrong] of edits) {
    const edited = sources.map((source) => source.replace(right, wrong));
    expect(edited).not.toEqual(sources);
    sources = edited;
  }
  for (const source of sources)
    // oxlint-disable-next-line typescript/no-implied-eval, typescript/no-unsafe-call
    new Function(...Object.keys(globals), source)(...Object.values(globals));
  return running;
}

let warn: jest.SpyInstance;
beforeEach(() => (warn = jest.spyOn(console, 'warn').mockImplementation()));
afterEach(() => warn.mockRestore());

it('the members of the example pass', async () => {
  await runExample([]);
  expect(warn).not.toHaveBeenCalled();
});

it.each([
  ['vote: this.vote,', 'vote: null,', /has forgotten its vote/],
  ['await this.save();', 'void this.save();', /has lost entry|after using term/],
  ['2 * count >', '2 * count >=', /without a majority.*\nCluster: .*count=4/],
  ['if (hasNews)', 'if (true)', /has lost entry/],
  [
    'const entry = {',
    "if (command.f === 'get') return this.values.get(command.key); $&",
    /serves a read[^]*\(term=\d/,
  ],
])('they fail if "%s" becomes "%s"', async (right, wrong, message) => {
  await expect(runExample([[right, wrong]], { numRuns: 300 })).rejects.toThrow(message);
});

describe('the checks of service that "raft" implies', () => {
  const needsAll: Edit = ['this.isMajority(copies)', 'copies > this.self.peers.length'];
  const onlyFirstLeads: Edit = [
    "if (this.role === 'leader') return;",
    '$& if (this.self.id > 0) return;',
  ];
  const oneCallAtOnce = (onError: string): Edit => [
    /const response = await (this.self.call.*);/,
    `if ((this.busy ??= [])[peer]) return;
     this.busy[peer] = true;
     const response = await $1${onError};
     this.busy[peer] = false;
     if (!response) return;`,
  ];
  const operations = [
    { f: 'put', argument: 'x', at: 60 },
    { f: 'get', argument: 'x' },
  ];
  /** This seed is followed by an outage of member 0. */
  const oneOutage = { examples: [{ operations, seed: 1 }], numRuns: 1 };

  it.each<[string, Edit, RegExp]>([
    ['a commit needs every node', needsAll, /^no failover: .* does not commit entry/],
    [
      'nodes campaign only once',
      [onlyFirstLeads[0], '$& if (this.term > 0) return;'],
      /^no .* The majority has no leader/,
    ],
    ['a lost call blocks its peer', oneCallAtOnce(''), /^no (progress|failover)/],
    [
      'later leaders never respond',
      ['this.clients.get(entry)', 'if (this.term < 3) $&'],
      /^no .* does not serve it/,
    ],
  ])('fail if %s', async (_, edit, message) => {
    await expect(runExample([edit], { numRuns: 200 })).rejects.toThrow(message);
  });

  it.each([
    { failover: false },
    { progress: false },
    { faults: { outage: false } },
    { faults: { partition: false, crash: false } },
  ])('add no outage with %j', async (options) => {
    await expect(runExample([needsAll], { ...oneOutage, ...options })).resolves.toBeUndefined();
  });

  it.each<[string, Edit, object]>([
    [
      'elections take seconds',
      ['(ELECTION_MS *', '((this.self.id + this.term > 0 ? 4000 : 5) *'],
      oneOutage,
    ],
    ['calls rely on the timeouts of a transport', oneCallAtOnce('.catch(() => {})'), {}],
  ])('pass if %s', async (_, edit, options) => {
    await runExample([edit], options);
    expect(warn).not.toHaveBeenCalled();
  });

  it.each<[string, Edit, object]>([
    ['the client may not find it', ['leader.ask(', 'nodes[0].ask('], {}],
    [
      'does not serve it',
      [
        'const entry = {',
        "if (command.f === 'get' && !this.values.has(command.key)) throw new Refused('no key'); $&",
      ],
      {},
    ],
    ['may not be meant to lead', onlyFirstLeads, oneOutage],
    ['has no leader', onlyFirstLeads, { ...oneOutage, faults: { elect: () => undefined } }],
  ])('only warn if the test may be the cause: %s', async (cause, edit, options) => {
    await runExample([edit], options);
    expect(warn.mock.calls).toEqual([[expect.stringContaining(cause)]]);
  });

  it('only warn of candidates that stay in lockstep while all latencies are equal', async () => {
    const test = raftTest({ hasNoOp: true }, { count: 4, spares: 1 });
    await linearizable({ ...test, ...search, numRuns: 100 });
    expect(warn.mock.calls).toEqual([[expect.stringContaining('20 elections')]]);
  });

  it('warn of sans-I/O nodes of which only one keeps time', async () => {
    const test = testOf((run) => run());
    const start: typeof test.nodes.start = (self) => ({
      ...test.nodes.start(self),
      ...(self.id > 0 && { tick: () => undefined }),
    });
    await linearizable({ ...test, ...oneOutage });
    await linearizable({ ...test, ...oneOutage, nodes: { count: 3, start } });
    expect(warn.mock.calls).toEqual([[expect.stringContaining('only node 0 was cut off')]]);
  });
});

describe('a slip in the glue', () => {
  const inState = (fields: string): Edit => ['confirmsReads: true', `$&, ${fields}`];

  it.each<[...Edit, RegExp]>([
    [...inState('vote: vote?.toString()'), /^"raft.stateOf" returned '\d' as "vote"/],
    [...inState('term: String(term)'), /^"raft.stateOf" returned '0' as "term"/],
    [...inState('isLeader: role'), /^"raft.stateOf" returned 'follower' as "isLeader"/],
    [...inState("voters: ['a', 'b', 'c']"), /^"raft.stateOf" returned .* as "voters"/],
    [...inState('log: log.map((e) => e.term)'), /^"raft.stateOf" .* as "log\[0\].term"/],
    [...inState('vote: vote.id'), /^"raft.stateOf" failed with/],
    ['committed: commit', 'committed: BigInt(commit)', /^"raft.stateOf" returned 0n as "comm/],
    [...inState('dropped: 0n'), /^"raft.stateOf" returned 0n as "dropped"/],
    [...inState('term: BigInt(term)'), /^"raft.stateOf" returned 0n as "term"/],
    ['committed: commit', 'commit', /^.*stateOf[^]*undefined as "committed"/],
    ['if (!success) return undefined;', '', /^"raft.promiseOf" failed with/],
    ["'ack', term,", "'ack', term: BigInt(term),", /^"raft.promiseOf" must give .* \dn/],
    ["{ type: 'ack',", 'void $&', /^"raft.promiseOf" has stated no "ack"/],
    ["{ type: 'vote', term }", 'undefined', /^"raft.promiseOf" has stated no "vote"/],
    ['index: request', 'index: 1 + request', /^.* also check "raft.stateOf" and "raft.promiseOf"/],
  ])('is named if "%s" becomes "%s"', async (right, wrong, message) => {
    await expect(runExample([[right, wrong]], { shrinks: true })).rejects.toThrow(message);
  });

  it.each<[...Edit, string]>([
    ["'leader', vote,", "'leader', votedFor: vote,", 'Did you mean "vote"?'],
    ["{ type: 'campaign', term }", 'undefined', 'but no "campaign"'],
    [...inState("vote: vote ?? 'nobody'"), `'nobody' as "vote"`],
  ])('that breaks no rule is a warning: "%s" becomes "%s"', async (right, wrong, message) => {
    await runExample([[right, wrong]], { numRuns: 5 });
    expect(warn.mock.calls).toEqual([[expect.stringContaining(message)]]);
  });

  it('is not blamed for a leader that commits alone', async () => {
    await expect(runExample([['this.isMajority(copies)', 'true']])).rejects.toThrow(
      /^node \d treats/,
    );
  });
});
