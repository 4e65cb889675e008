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

/** Runs the test of docs/example, with one change in its node. */
function runExample(right: string, wrong: string, numRuns: number): Promise<void> {
  let running!: Promise<void>;
  const module = { exports: {} };
  const packages: Record<string, unknown> = {
    'fast-check': fc,
    'raft-crucible': { models },
    'raft-crucible/property': {
      ...property,
      linearizable: (options: property.StoreOptions<unknown, unknown>) =>
        linearizable({ ...options, ...search, numRuns }),
    },
  };
  const globals = {
    module,
    require: (name: string) => packages[name] ?? module.exports,
    test: (_: string, run: () => Promise<void>) => (running = run()),
  };
  const node = readPage('docs/example/raft.js').replace(right, wrong);
  for (const source of [node, readPage('docs/example/raft.test.js')])
    // oxlint-disable-next-line typescript/no-implied-eval, typescript/no-unsafe-call
    new Function(...Object.keys(globals), source)(...Object.values(globals));
  return running;
}

it('the members of the example pass', async () => {
  await expect(runExample('', '', 30)).resolves.toBeUndefined();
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
  await expect(runExample(right, wrong, 300)).rejects.toThrow(message);
});
