/** Generates docs/reference/api.md from the doc comments of the package's entry points. */
import type ts from 'typescript';

import {
  declarationOf,
  docOf,
  exportsOf,
  membersOf,
  nameOf,
  signatureOf,
  summaryOf,
} from './declarations';
import { code, page, table } from './markdown';

/** The source file of each entry point of the package. */
export const entryPoints = {
  'raft-crucible': 'src/index.ts',
  'raft-crucible/matcher': 'src/matcher.ts',
  'raft-crucible/chaos': 'chaos/api/index.ts',
  'raft-crucible/property': 'src/property/index.ts',
  'raft-crucible/property/setup': 'src/property/setup.ts',
} as const;

type Members = readonly ts.NamedDeclaration[];

/** Formats the values that a file exports. Throws if one has no doc comment. */
export function exportsSection(file: string): string {
  const declarations = exportsOf(file).map((name) => declarationOf(file, name));
  return memberTable('Export', declarations);
}

function memberTable(heading: string, members: Members): string {
  const rows = members.map((member) => [code(signatureOf(member)), summaryOf(member)]);
  return table([heading, 'Description'], rows);
}

/** Formats options. A closing sentence that starts with "Default" gets a column of its own. */
export function optionTable(options: Members, prefix = ''): string {
  const rows = options.map((option) => {
    const [description = '', defaultValue = ''] = docOf(option).split(/ Default:? /);
    return [code(prefix + signatureOf(option)), description, defaultValue.replace(/\.$/, '')];
  });
  return table(['Option', 'Description', 'Default'], rows);
}

/** Selects members by name, so that a renamed member fails the test instead of disappearing. */
function pick(members: Members, ...names: readonly string[]): Members {
  return names.map((name) => {
    const member = members.find((candidate) => nameOf(candidate) === name);
    if (member === undefined) throw new Error(`no member is named ${name}`);
    return member;
  });
}

function entryPoint(name: keyof typeof entryPoints): readonly string[] {
  return [`## ${name}`, exportsSection(entryPoints[name])];
}

function libraryBlocks(): readonly string[] {
  const file = entryPoints['raft-crucible'];
  const limits = membersOf('models/checker/budget.ts', 'BudgetOptions');
  return [
    ...entryPoint('raft-crucible'),
    '### Checker limits',
    'Pass these to `checkLinearizable`. A check that exceeds a limit has the verdict `unknown`.',
    optionTable(pick(limits, 'budgetMs', 'nodesMax', 'bytesMax')),
    '### HistoryRecorder',
    optionTable(
      pick(membersOf('src/history/recorder.ts', 'HistoryRecorderOptions'), 'clock', 'sink'),
    ),
    memberTable(
      'Method',
      pick(membersOf(file, 'HistoryRecorder'), 'invoke', 'complete', 'wrap', 'history'),
    ),
    ...entryPoint('raft-crucible/matcher'),
  ];
}

function chaosBlocks(): readonly string[] {
  const file = entryPoints['raft-crucible/chaos'];
  return [
    ...entryPoint('raft-crucible/chaos'),
    '### Options of withCluster',
    'Without `binary`, `image`, `command` or `cluster`, the test runs on the reference store.',
    optionTable([
      ...membersOf(file, 'StoreOptions'),
      ...membersOf('chaos/cluster/targets/setupSchema.ts', 'PortLayout'),
      ...membersOf('chaos/cluster/targets/customStore.ts', 'CustomApi'),
      ...membersOf(file, 'ClusterOptions'),
    ]),
    '### The test cluster',
    memberTable('Property or method', membersOf(file, 'TestCluster')),
    '### Clients',
    '`cluster.clients()` takes these options.',
    optionTable(membersOf(file, 'ClientsOptions')),
    '`cluster.clients()` returns an object with these methods.',
    memberTable('Method', membersOf(file, 'TestClients')),
    'A custom workload is an object with these fields.',
    memberTable('Field', membersOf(file, 'OwnWorkload')),
    '`storageWorkload()` takes these options.',
    optionTable(membersOf(file, 'StorageOptions')),
    '### Crash tests',
    '`cluster.sweepCrashPoints()` takes these options.',
    optionTable(membersOf(file, 'SweepOptions')),
    'It returns an object with these fields.',
    memberTable('Field', membersOf(file, 'SweepResult')),
  ];
}

function propertyBlocks(): readonly string[] {
  const file = entryPoints['raft-crucible/property'];
  const options = (name: string): Members => membersOf('src/property/options.ts', name);
  return [
    ...entryPoint('raft-crucible/property'),
    '### Options of linearizable',
    'Define the store with exactly one of `start`, `nodes` and `client`. ' +
      'A default of 3 / 4 / 2 means 3 with `start`, 4 with `nodes` and 2 with `client`. ' +
      'Time is virtual, except with `client`.',
    optionTable([
      ...options('StoreOptions'),
      ...options('NodeOptions'),
      ...options('MemberOptions'),
      ...pick(options('ClientOptions'), 'client'),
      ...options('PropertyOptions'),
      ...options('PropertyRunOptions'),
    ]),
    optionTable(membersOf(file, 'PlanSizes'), 'sizes.'),
    '### The argument of the `start` function',
    memberTable('Function', membersOf(file, 'Environment')),
    '### The `self` argument of a member',
    memberTable('Property or method', membersOf(file, 'Self')),
    '## raft-crucible/property/setup',
    'This module has no exports. Load it before any other module, so that globals which a ' +
      'library saves [run on virtual time](../write-tests/property.md#virtual-time) too.',
  ];
}

export function apiPage(): string {
  return page('API', 'apiPage', [
    '[Checks and faults](checks.md) lists the built-in models, workloads and faults. ' +
      'The type declarations document the exported types and further options.',
    ...libraryBlocks(),
    ...chaosBlocks(),
    ...propertyBlocks(),
  ]);
}
