/**
 * The health checks of a member: etcd's three endpoints, with etcd's responses.
 *
 * `/health` checks the cluster as this member sees it: no alarm, a leader, a successful read.
 * `/livez` (should this process be restarted?) only reads the local state. `/readyz` (should
 * clients be sent here?) requires no corruption and a linearizable read. The checks of `/livez` and
 * `/readyz` can be requested or excluded individually.
 */
import { rangeDefaults } from '../../kv/types';
import type { Backend } from '../services/backend';

/** The range that health checks read. The key need not exist. */
const healthCheckRange = { ...rangeDefaults, key: 'health', limit: 1, keysOnly: true };

/** Reads one key; rejects if the read fails. */
async function read(backend: Backend, serializable: boolean): Promise<void> {
  if (!serializable) await backend.linearizableRead();
  await backend.view.range(healthCheckRange);
}

export interface Health {
  readonly health: 'true' | 'false';
  readonly reason: string;
}

export interface HealthQuery {
  /** Alarms to ignore. */
  readonly exclude: ReadonlySet<string>;
  /** If true, only this member is checked, so no leader is required. */
  readonly serializable: boolean;
}

export async function checkHealth(backend: Backend, query: HealthQuery): Promise<Health> {
  const alarm = backend.alarmNames().find((name) => !query.exclude.has(name));
  if (alarm !== undefined) return { health: 'false', reason: `ALARM ${alarm}` };
  if (!query.serializable && !backend.hasLeader) {
    return { health: 'false', reason: 'RAFT NO LEADER' };
  }
  try {
    await read(backend, query.serializable);
    return { health: 'true', reason: '' };
  } catch (error) {
    return { health: 'false', reason: `RANGE ERROR:${messageOf(error)}` };
  }
}

/** A health check, which throws or rejects if it fails. */
type HealthCheck = (backend: Backend) => Promise<void> | void;

const healthChecks: Readonly<Record<string, HealthCheck>> = {
  data_corruption: (backend) => {
    if (backend.alarmNames().includes('CORRUPT')) throw new Error('alarm activated: CORRUPT');
  },
  serializable_read: (backend) => read(backend, true),
  linearizable_read: (backend) => read(backend, false),
  non_learner: (backend) => {
    if (backend.isLearner) throw new Error('not supported for learner');
  },
};

export const probes = {
  livez: ['serializable_read'],
  readyz: ['data_corruption', 'serializable_read', 'linearizable_read', 'non_learner'],
} as const satisfies Readonly<Record<string, readonly string[]>>;

export interface HealthCheckResult {
  readonly name: string;
  readonly ok: boolean;
  readonly line: string;
}

/** Runs all the checks in sequence, so that the response names every failed check. */
export async function runChecks(
  backend: Backend,
  names: readonly string[],
  exclude: ReadonlySet<string>,
): Promise<readonly HealthCheckResult[]> {
  const results: HealthCheckResult[] = [];
  for (const name of names) {
    if (exclude.has(name)) {
      results.push({ name, ok: true, line: `[+]${name} excluded: ok` });
      continue;
    }
    try {
      await healthChecks[name]!(backend);
      results.push({ name, ok: true, line: `[+]${name} ok` });
    } catch (error) {
      results.push({ name, ok: false, line: `[-]${name} failed: ${messageOf(error)}` });
    }
  }
  return results;
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
