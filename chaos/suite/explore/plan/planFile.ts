/**
 * Stores a plan as JSON. In the message of a raw call, `{ "$bytes": "..." }` holds bytes as Latin-1
 * and `{ "$int": "..." }` a 64-bit number. docs/reference/formats.md describes the format.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

import { categories } from '../../../../models/check';
import { ruleChanges } from '../../../../models/etcd/accessRules';
import { readText } from '../../../../src/runtime/textFile';
import { capabilities } from '../../../target';
import { rpcs } from '../../requests/calls/rpcs';
import {
  alarmNames,
  faultNames,
  inspections,
  membershipChanges,
  type Plan,
  type Step,
} from './plan';
import { expanded } from './repeats';

const FORMAT = 'raft-crucible plan 1';

/** A plan file that cannot be used. The message names the file and the field. */
export class PlanFileError extends Error {}

export async function writePlan(file: string, { cluster, steps }: Plan): Promise<void> {
  const lines = steps.map((step) => `    ${JSON.stringify(step, encode)}`).join(',\n');
  const head = `  "format": "${FORMAT}",\n  "cluster": ${JSON.stringify(cluster)}`;
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, `{\n${head},\n  "steps": [\n${lines}\n  ]\n}\n`);
}

export function encode(this: Record<string, unknown>, name: string, value: unknown): unknown {
  const original = this[name];
  if (Buffer.isBuffer(original)) return { $bytes: original.toString('latin1') };
  return typeof value === 'bigint' ? { $int: String(value) } : value;
}

function decode(_: string, value: unknown): unknown {
  const { $bytes, $int } = Object(value) as Readonly<Record<string, unknown>>;
  if (typeof $bytes === 'string') return Buffer.from($bytes, 'latin1');
  return typeof $int === 'string' ? BigInt($int) : value;
}

/** @throws PlanFileError */
export function readPlan(file: string): Plan {
  try {
    const written = Object(JSON.parse(readText(file), decode)) as Record<string, unknown>;
    const { format, blocks } = written;
    if (format !== FORMAT) throw new Error(`not a plan: "format" must be "${FORMAT}"`);
    const content = { ...written, steps: expanded(written['steps'], Object(blocks) as never) };
    planShape(content, '');
    const { cluster, steps } = content as Plan;
    steps.forEach(assertEncodable);
    return { cluster, steps };
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    throw new PlanFileError(`${file}: ${isMissing ? 'no such file' : (error as Error).message}`);
  }
}

function assertEncodable(step: Step, index: number): void {
  if (step.f !== 'call') return;
  try {
    rpcs[step.rpc]!.encode(step.request as never);
  } catch (cause) {
    const message = `steps[${index}].request is not a message of ${step.rpc} with all its fields`;
    throw new Error(message, { cause });
  }
}

/** Throws if the value at this path has the wrong shape. */
type Shape = (value: unknown, path: string) => void;

function shape(description: string, holds: (value: unknown) => boolean): Shape {
  return (value, path) => {
    if (holds(value)) return;
    const got =
      value === undefined ? 'is missing' : `is ${JSON.stringify(value, encode).slice(0, 60)}`;
    throw new Error(`${path.replace(/^\./, '')} ${got}, but must be ${description}`);
  };
}

const isCount = (value: unknown, max = 2 ** 31): boolean =>
  Number.isInteger(value) && (value as number) >= 0 && (value as number) < max;
const text = shape('a string', (value) => typeof value === 'string');
const flag = shape('true or false', (value) => typeof value === 'boolean');
const integer = shape('a whole number', Number.isSafeInteger);
const count = shape('a whole number from 0 to 20,000,000', (value) => isCount(value, 2e7 + 1));
const few = shape('a number from 1 to 1,000', (value) => isCount(value, 1_001) && value !== 0);
const isId = (value: unknown, wrap: (id: bigint) => bigint): boolean =>
  typeof value === 'string' && /^-?\d+$/.test(value) && String(wrap(BigInt(value))) === value;
const lease = shape('a 64-bit lease id as a string', (value) =>
  isId(value, (id) => BigInt.asIntN(64, id)),
);
const memberId = shape(
  '"own" or a member id as a string',
  (value) => value === 'own' || isId(value, (id) => BigInt.asUintN(64, id)),
);
const ttlSeconds = shape('a whole number below 2^63', (value) => isCount(value, 2 ** 63));
const anyObject = shape(
  'an object',
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
);
const oneOf = (...names: readonly string[]): Shape =>
  shape(`one of ${names.join(', ')}`, (value) => names.includes(value as string));
const memberOr = (...names: readonly string[]): Shape =>
  shape(
    `a member from 0 to 8, or one of ${names.join(', ')}`,
    (value) => isCount(value, 9) || names.includes(value as string),
  );

function listOf(item: Shape): Shape {
  return (value, path) => {
    shape('a list', Array.isArray)(value, path);
    for (const [i, one] of (value as unknown[]).entries()) item(one, `${path}[${i}]`);
  };
}

type Fields = Readonly<Record<string, Shape>>;

/** An unknown field is an error, because a misspelled one would silently do nothing. */
function record(required: Fields, optional: Fields = {}): Shape {
  return (value, path) => {
    anyObject(value, path);
    const all = { ...optional, ...required };
    for (const name of new Set([...Object.keys(required), ...Object.keys(value as object)])) {
      const field = Object.hasOwn(all, name) ? all[name] : undefined;
      if (field === undefined)
        throw new Error(
          `${path.slice(1) || 'the plan'} has the unknown field "${name}"; ` +
            `valid ones: ${Object.keys(all).join(', ')}`,
        );
      field((value as Record<string, unknown>)[name], `${path}.${name}`);
    }
  };
}

/** The shape of an object whose field `f` chooses its other fields. */
function byName(
  fieldsByName: () => Readonly<Record<string, readonly [Fields, Fields?]>>,
  common: Fields = {},
): Shape {
  return (value, path) => {
    anyObject(value, path);
    const { f } = value as { readonly f: string };
    oneOf(...Object.keys(fieldsByName()))(f, `${path}.f`);
    const [required, optional] = fieldsByName()[f]!;
    record({ f: text, ...required }, { ...optional, ...common })(value, path);
  };
}

const each = <T>(names: readonly string[], value: T): Record<string, T> =>
  Object.fromEntries(names.map((name) => [name, value]));

const rangeOptions = record(
  {},
  {
    end: text,
    sortOrder: oneOf('none', 'ascend', 'descend'),
    sortTarget: oneOf('key', 'version', 'create', 'mod', 'value'),
    ...each(['serializable', 'keysOnly', 'countOnly'], flag),
    ...each(
      [
        'limit',
        'revision',
        'minModRevision',
        'maxModRevision',
        'minCreateRevision',
        'maxCreateRevision',
      ],
      integer,
    ),
  },
);

const compare: Shape = (value, path) => {
  const { target } = Object(value) as { readonly target?: string };
  const fields = {
    key: text,
    target: oneOf('version', 'create', 'mod', 'value', 'lease'),
    result: oneOf('equal', 'greater', 'less', 'notEqual'),
    value: target === 'value' ? text : target === 'lease' ? lease : integer,
  };
  record(fields, { end: text })(value, path);
};

const operation = byName(() => operations);
const operations: Readonly<Record<'range' | 'put' | 'delete' | 'txn', readonly [Fields]>> = {
  range: [{ key: text, value: rangeOptions }],
  put: [
    {
      key: text,
      value: record(
        { value: text },
        { lease, ...each(['prevKv', 'ignoreValue', 'ignoreLease'], flag) },
      ),
    },
  ],
  delete: [{ key: text, value: record({}, { end: text, prevKv: flag }) }],
  txn: [
    {
      value: record({
        compare: listOf(compare),
        success: listOf(operation),
        failure: listOf(operation),
      }),
    },
  ],
};

const permission = record({
  access: oneOf('read', 'write', 'readwrite'),
  key: text,
  rangeEnd: text,
});
const streamOptions = { stream: text, requireLeader: flag, mayEnd: flag };
const watchOptions = record(
  {},
  {
    ...streamOptions,
    id: count,
    offset: integer,
    end: text,
    revision: integer,
    filters: listOf(oneOf('noput', 'nodelete')),
    ...each(['prevKv', 'progressNotify', 'fragment'], flag),
  },
);
const member = memberOr('leader', 'recovered');
const delivery = {
  member,
  user: text,
  cancelMs: count,
  padding: count,
  times: few,
  clients: few,
  expect: oneOf('served', 'rejected', 'either'),
};

const requests = {
  ...operations,
  rangeStream: operations.range,
  compact: [{ value: record({ revision: integer }, { physical: flag }) }],
  leaseGrant: [{ value: record({ lease, ttlSeconds }) }],
  leaseRevoke: [{ value: record({ lease }) }],
  leaseKeepAlive: [{ value: record({ lease }) }],
  leaseTimeToLive: [{ value: record({ lease }, { keys: flag }) }],
  renew: [{ value: record({ lease }, streamOptions) }],
  ...each(['lock', 'campaign'], [{ key: text, value: record({ lease }) }] as const),
  leaseLeases: [{ value: record({}) }],
  watch: [{ key: text, value: watchOptions }],
  access: [
    {
      value: record(
        { change: oneOf(...ruleChanges) },
        { user: text, role: text, password: text, permission },
      ),
    },
  ],
  login: [{ value: record({ name: text, password: text }) }],
  ...each(['userGet', 'roleGet'], [{ value: record({ name: text }) }] as const),
  ...each(['alarmRaise', 'alarmDisarm'], [
    { value: record({ alarm: oneOf(...alarmNames) }, { memberId }) },
  ] as const),
  ...each(inspections, [{}] as const),
  scan: [{ value: record({ times: count }) }],
  call: [{ rpc: oneOf(...Object.keys(rpcs)), request: anyObject }],
} satisfies Partial<Record<Step['f'], readonly [Fields]>>;

const category = oneOf(...Object.keys(categories));
const label = { kind: text, title: text, category, traits: listOf(text) };
const someMembers = (max: number): Shape =>
  shape(
    `a list of members from 0 to 8, with 1 to ${max} items`,
    (value) =>
      Array.isArray(value) &&
      isCount(value.length - 1, max) &&
      value.every((one) => isCount(one, 9)),
  );

const stepShape = byName(
  () => ({
    ...Object.fromEntries(
      Object.entries(requests).map(([f, [fields]]) => [f, [fields, delivery] as const]),
    ),
    put: [operations.put[0], { ...delivery, atOnce: few }],
    ...each(faultNames, [
      {},
      { member: memberOr('leader', 'recovered', 'all'), isUnderLoad: flag },
    ] as const),
    ...each(membershipChanges, [{}, { member, atFollower: flag }] as const),
    ...each(['lead', 'upgrade'], [{}, { member }] as const),
    ...each(['fill', 'progress', 'check'], [{}] as const),
    unwatch: [{}, { stream: text, id: count }],
    close: [{}, { stream: text }],
    until: [{ key: text }, { isGone: flag }],
    section: [{}, { ...label, needsFullApi: flag }],
    force: [{ members: someMembers(1) }],
    restore: [{ members: someMembers(9) }, { bump: few }],
    recover: [{}, { bySnapshot: flag }],
    wait: [{ ms: count }],
  }),
  { afterMs: count },
);

const members = shape('a number from 1 to 9', (value) => isCount(value, 10) && value !== 0);
const symptoms: Shape = (value, path) =>
  record(each(Object.keys(value ?? {}), record({}, label)))(value, path);
const situation = record(
  {
    ...each(['promise', 'failureTitle'], text),
    category,
    trigger: oneOf('client', 'administrator', 'fault'),
    isSentByKubernetes: flag,
    needs: listOf(oneOf(...Object.keys(capabilities))),
    seconds: few,
  },
  {
    effect: text,
    tags: listOf(oneOf('kubernetes', 'permissions')),
    runs: few,
    symptoms,
    evidence: listOf(oneOf('events', 'notifications', 'denied')),
    ...each(['checksLeaks', 'hasProxyVariant', 'mayCompact'], flag),
  },
);
const planShape = record(
  {
    format: text,
    cluster: record({ members }, { tls: flag, flags: listOf(text), keys: count }),
    steps: listOf(stepShape),
  },
  { situation, blocks: anyObject },
);
