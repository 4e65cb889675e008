/** Generates docs/reference/checks.md from the titles and doc comments of checks and faults. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

import ts from 'typescript';

import {
  apiServerTest,
  faults,
  hasTag,
  profiles,
  scenarios,
  situations,
  workloads,
  type Scenario,
} from '../../../chaos';
import {
  allowed,
  exemptionSources,
  reportedElsewhere,
} from '../../../chaos/plans/execute/checking/exemptions';
import { catalogue } from '../../../models/rules/catalogue';
import { checkSingleKeys } from '../../../models/rules/singleKeys';
import { ruleInputOf } from '../../../models/rules/subject';
import { models, registeredModels } from '../..';
import { sum } from '../../base/helpers/lists';
import { capitalized } from '../../base/helpers/words';
import {
  declarationOf,
  descendantsOf,
  docOf,
  exportsOf,
  membersOf,
  nameOf,
  optionalDocOf,
  parse,
  ROOT,
  signatureOf,
  summaryOf,
} from './declarations';
import { code, codeList, page, table } from './markdown';

interface TitledCheck {
  readonly id: string;
  readonly title: string;
}

function checkTable(checks: readonly TitledCheck[]): string {
  const rows = checks.map(({ id, title }) => [code(id), title]);
  return table(['Id', 'Passes if'], rows);
}

/** Returns the checks that files declare with a fixed id and title. Most are not exported. */
function checksDeclaredIn(...files: readonly string[]): readonly TitledCheck[] {
  const isDefinition = (node: ts.Node): node is ts.CallExpression =>
    ts.isCallExpression(node) && node.expression.getText() === 'defineCheck';
  return files
    .flatMap((file) => descendantsOf(parse(file), isDefinition))
    .flatMap((call) => {
      const fields = descendantsOf(call, ts.isPropertyAssignment);
      const [id, title] = ['id', 'title'].map((name) => {
        const value = fields.find((field) => nameOf(field) === name)?.initializer;
        return value && ts.isStringLiteral(value) ? value.text : undefined;
      });
      return id === undefined || title === undefined ? [] : [{ id, title }];
    });
}

function filesIn(folder: string, pattern: RegExp): readonly string[] {
  const names = readdirSync(join(ROOT, folder)).filter((name) => pattern.test(name));
  return names.sort().map((name) => join(folder, name));
}

function historyChecks(): readonly TitledCheck[] {
  // A rule returns the same list of results for every history, so an empty one names them all.
  const empty = ruleInputOf({ meta: {}, operations: [], faults: [] });
  const rules = Object.values(catalogue).flatMap((entry) => entry.check(empty));
  return [
    ...checksDeclaredIn('models/judge/modelChecks.ts'),
    ...[...rules, checkSingleKeys([])].map(({ check }) => check),
  ];
}

function memberChecks(): readonly TitledCheck[] {
  return checksDeclaredIn(...filesIn('chaos/stage/checks', /(?<!\.test)\.ts$/));
}

function requestChecks(): readonly TitledCheck[] {
  return checksDeclaredIn('chaos/suites/searches/requests/checks.ts');
}

/** Returns the ids of the checks of `crucible verify` and of the searches of `crucible chaos`. */
export function builtInCheckIds(): readonly string[] {
  const searches = checksDeclaredIn(
    'chaos/plans/search/results.ts',
    'chaos/plans/ledger/sweeps.ts',
    'chaos/suites/leaks/outcome.ts',
  );
  const checks = [...historyChecks(), ...memberChecks(), ...requestChecks(), ...searches];
  // The rows of the conformance table share the check `api/behaviours`.
  return [...checks.map(({ id }) => id), 'behaviours', ...situations.map(({ name }) => name)];
}

function workloadBlocks(): readonly string[] {
  const rows = Object.entries(workloads).map(([name, workload]) => {
    const owners = Object.entries(profiles).filter(([, profile]) =>
      (profile.workloads as readonly string[]).includes(name),
    );
    return [code(name), workload().property, codeList(owners.map(([profile]) => profile))];
  });
  const apiServer = apiServerTest({ binary: '', clients: 1, faults: [], seconds: 0 });
  return [
    '## Workloads',
    '`crucible verify` runs the workloads of its `--profile`, or those named by `--only`.',
    table(
      ['Workload', 'Passes if', 'Profile'],
      [...rows, [code(apiServer.name), apiServer.promise, '`kubernetes`, with `--apiserver`']],
    ),
  ];
}

function ruleBlocks(): readonly string[] {
  const isKubernetes = ({ id }: TitledCheck): boolean => /^(?:kubernetes|apiserver)-/.test(id);
  const checks = historyChecks();
  return [
    '## Rules',
    "A rule checks a workload's history. Reports can prefix its id, as in `kv/durable`.",
    checkTable(checks.filter((check) => !isKubernetes(check))),
    '### Kubernetes rules',
    checkTable(checks.filter(isKubernetes)),
    '### Member checks',
    checkTable(memberChecks()),
    '### Request checks',
    '`crucible verify` also sends random and malformed requests, separately from the workloads.',
    checkTable(requestChecks()),
    ...exemptionBlocks(),
  ];
}

function exemptionBlocks(): readonly string[] {
  const pages = Object.entries(exemptionSources).map(([name, url]) =>
    table(
      [`[${name}](${url})`],
      allowed[name as keyof typeof allowed].map((text) => [text]),
    ),
  );
  return [
    '### Accepted differences',
    "The checks follow etcd's documentation, also where etcd does not. They accept more than one " +
      'behaviour only where these pages allow that, or are silent.',
    ...pages,
    'Some tests pass over a difference that another one reports.',
    table(
      ['Difference', 'Reported by'],
      Object.entries(reportedElsewhere).map(([text, check]) => [text, code(check)]),
    ),
  ];
}

function modelBlocks(): readonly string[] {
  const factories = new Map(Object.entries(models).map(([key, create]) => [create().name, key]));
  const rows = registeredModels.map(({ name, summary }) => {
    const factory = factories.get(name);
    return [code(name), factory === undefined ? '' : code(`${factory}()`), capitalized(summary)];
  });
  return [
    '## Models',
    'A model specifies which responses are correct. Select one with `crucible check --model`, ' +
      'or create one with a factory of the `models` export.',
    table(['Model', 'Factory', 'Description'], rows),
  ];
}

const situationBlocks = [
  '## Short tests',
  '`crucible verify --list` names each [short test](../ci/scenarios.md), and says what ' +
    'it checks. A default run has all that take less than two minutes.',
];

function scenarioBlocks(): readonly string[] {
  const isTimed = ({ tests }: Scenario): boolean => tests.some((test) => hasTag(test, 'timed'));
  const withMinutes = ({ name, tests }: Scenario): string =>
    `${code(name)} (${Math.round(sum(tests.map(({ seconds }) => seconds)) / 60)})`;
  const fixed = scenarios.filter((one) => !isTimed(one)).map(withMinutes);
  return [
    '## Long tests',
    '`crucible chaos --list` says what each [long test](../ci/scenarios.md) checks. ' +
      `The timed ones are ${codeList(scenarios.filter(isTimed).map(({ name }) => name))}.`,
    `The others do a fixed amount of work, in about this many minutes: ${fixed.join(', ')}.`,
  ];
}

function faultTable(): string {
  const declarations = filesIn('chaos/cluster/faults', /[a-z]Faults\.ts$/).flatMap((file) =>
    exportsOf(file).map((name) => declarationOf(file, name)),
  );
  const byName = new Map(declarations.map((declaration) => [nameOf(declaration), declaration]));
  const rows = Object.entries(faults)
    .sort(([a], [b]) => a.localeCompare(b, 'en'))
    .map(([name, create]) => {
      const declaration = byName.get(name)!;
      const signature = code(signatureOf(declaration).replaceAll('?', ''));
      const { aim, needs } = create();
      const defaultAim = signature.includes('(aim') && typeof aim === 'string' ? code(aim) : '';
      return [signature, summaryOf(declaration), defaultAim, codeList(needs)];
    });
  return table(['Fault', 'Effect', 'Default aim', 'Needs'], rows);
}

/** Lists the capabilities that only some clusters have; a doc comment says which clusters. */
function capabilityTable(): string {
  const restricted = membersOf('chaos/cluster/targets/target.ts', 'capabilities').filter(
    optionalDocOf,
  );
  const rows = [...Map.groupBy(restricted, docOf)].map(([doc, group]) => [
    codeList(group.map(nameOf)),
    doc,
  ]);
  return table(['Capability', 'Available only with'], rows);
}

function faultBlocks(): readonly string[] {
  const propertyFaults = membersOf('src/property/builtInFaults.ts', 'builtInFaults');
  return [
    '## Faults',
    'Chaos tests create these faults with the `faults` export. All parameters are optional. ' +
      '`aim` selects the affected members: `leader`, `follower`, `minority`, `majority`, `all`, ' +
      "`random`, a list such as `['m1', 'm2']`, or `{ member: 'm1' }`. " +
      'Network faults affect only traffic between members. ' +
      '[Companions](../test-a-store/targets.md#companions) have their own faults.',
    faultTable(),
    '### Capabilities',
    'A cluster that raft-crucible starts has every capability that a fault needs, except these. ' +
      'For other clusters, see [Targets](../test-a-store/targets.md).',
    capabilityTable(),
    '### Faults in property tests',
    'Turn these simulated faults on or off with the `faults` option, as in `{ crash: true }`.',
    table(
      ['Fault', 'Effect'],
      propertyFaults.map((fault) => [code(nameOf(fault)), docOf(fault)]),
    ),
  ];
}

export function checksPage(): string {
  return page('Checks and faults', 'checksPage', [
    ...workloadBlocks(),
    ...ruleBlocks(),
    ...modelBlocks(),
    ...situationBlocks,
    ...scenarioBlocks(),
    ...faultBlocks(),
  ]);
}
