/**
 * Stores a plan as JSON. In the message of a raw call, `{ "$bytes": "..." }` holds bytes as Latin-1
 * and `{ "$int": "..." }` a 64-bit number. docs/reference/formats.md describes the format.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

import { readText } from '../../../../src/runtime/textFile';
import { capabilities } from '../../../target';
import { rpcs } from '../../requests/calls/rpcs';
import { clusterShape, label, stepShape, type Plan, type Step } from './plan';
import { expanded } from './repeats';
import { anyObject, each, encode, few, flag, listOf, oneOf, record, text } from './shapes';

const FORMAT = 'raft-crucible plan 1';

/** A plan file that cannot be used. The message names the file and the field. */
export class PlanFileError extends Error {}

export async function writePlan(file: string, { cluster, steps }: Plan): Promise<void> {
  const lines = steps.map((step) => `    ${JSON.stringify(step, encode)}`).join(',\n');
  const head = `  "format": "${FORMAT}",\n  "cluster": ${JSON.stringify(cluster)}`;
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, `{\n${head},\n  "steps": [\n${lines}\n  ]\n}\n`);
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
    const { cluster, steps } = planShape(content, '');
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

const symptoms = (value: unknown, path: string): object =>
  record(each(Object.keys(value ?? {}), record({}, label)))(value, path);
const situation = record(
  {
    ...each(['promise', 'failureTitle'], text),
    category: label.category,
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
  { format: text, cluster: clusterShape, steps: listOf(stepShape) },
  { situation, blocks: anyObject },
);
