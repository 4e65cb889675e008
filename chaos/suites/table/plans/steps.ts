/** Converts the requests of a row to the steps of a plan, and runs such steps as a row. */
import { getOrInsert } from '../../../../models/lookups';
import { NaiveModel } from '../../../../models/oracle/naiveModel';
import { FROM_KEY, prefixEnd } from '../../../../src/etcd/client';
import { mapFields, type EtcdRequest } from '../../../../src/history';
import { isRequest, requestOf, type Request, type Step } from '../../../plans/format/plan';
import { isTxnOperation } from '../../../plans/format/requestShapes';
import { ifSupported } from '../assertions';
import { spansOf, type AuditedStep } from '../audit';
import type { RowContext } from '../rowContext';
import type { RowDefinition } from '../rowDefinition';
import { FAR_AHEAD } from '../rows/againstModel';
import { withoutStems } from '../values';
import { Watcher } from '../watcher';
import { isModelStep } from '../../../plans/format/sequence';

type Steps = readonly Step[];

/** A step names its keys without the row's prefix, and its leases and revisions by their order. */
export function stepsOf(audited: readonly AuditedStep[], prefix: string): Steps {
  const leases = new Map<string, string>();
  const mappings = {
    key: (key: string) => key.slice(prefix.length),
    end: (end: string) => (end === prefixEnd(prefix) ? FROM_KEY : end.slice(prefix.length)),
    value: withoutStems,
    lease: (id: string) => getOrInsert(leases, id, () => String(leases.size + 1)),
  };
  return audited
    .filter(({ request }) => spansOf(request).every(({ key }) => key.startsWith(prefix)))
    .map(({ request, isAtFollower }) => ({
      ...mapFields(request, mappings),
      ...(isAtFollower && { member: 1 }),
    }));
}

/** Returns for each step whether it makes a new revision. */
export function writesAmong(steps: Steps): readonly boolean[] {
  const model = new NaiveModel();
  // The model rejects the empty key, and a lease makes no difference here.
  const mappings = {
    key: (key: string) => `k${key}`,
    end: (end: string) => (end === FROM_KEY ? end : `k${end}`),
    lease: () => '0',
  };
  return steps.map((step) => {
    const { revision } = model;
    if (isModelStep(step) && isTxnOperation(step)) model.apply(mapFields(step, mappings));
    return model.revision > revision;
  });
}

/** Returns some of these steps, with revisions that still name the same writes. */
export function keptOf(all: Steps, kept: Steps): Steps {
  const isWrite = writesAmong(all);
  const writes = all.filter((_, i) => isWrite[i]);
  const revision = (old: number): number =>
    old < 1 ? old : 1 + writes.slice(0, old - 1).filter((step) => kept.includes(step)).length;
  return kept.map((step) => mapFields(step, { revision }));
}

export function keysIn(step: Step): readonly string[] {
  return isRequest(step) ? spansOf(step).map(({ key }) => key) : [];
}

/** Renames the keys and the values in their order, so that equal defects have equal plans. */
export function withPlainNames(steps: Steps): Steps {
  const [keys, values] = [new Set<string>(), new Set<string>()];
  const noting = (names: Set<string>) => (name: string) => (names.add(name), name);
  for (const step of steps)
    mapFields(step, { key: noting(keys), end: noting(keys), value: noting(values) });
  const hasRange = steps.some((step) => isRequest(step) && spansOf(step).some(({ end }) => end));
  const sorted = [...keys].filter((key) => !hasRange || (key !== '' && key !== FROM_KEY)).sort();
  const key = (old: string): string =>
    sorted.includes(old) ? String.fromCodePoint(97 + sorted.indexOf(old)) : old;
  const value = (old: string): string => String([...values].indexOf(old) + 1);
  return steps.map((step) => mapFields(step, { key, end: key, value }));
}

/** The audit checks the responses, as it does for any row. */
export function rowOf(steps: Steps): RowDefinition {
  const run = async (leader: RowContext): Promise<void> => {
    const needsFollower = steps.some((step) => isRequest(step) && step.member);
    const [follower] = needsFollower ? await leader.followers() : [];
    const leases = new Map<string, string>();
    const watchers: Watcher[] = [];
    try {
      for (const step of steps.filter(isRequest)) {
        const ctx = step.member ? follower! : leader;
        const request = inStore(requestOf(step), leader, leases);
        if (request.f === 'watch') {
          watchers.push(new Watcher(ctx));
          await watchers.at(-1)!.create({ key: request.key, ...request.value });
        } else if (step.f === 'leaseGrant')
          leases.set(step.value.lease!, (await leader.grant(step.value.ttlSeconds)).lease);
        else await ifSupported(ctx.send(request as EtcdRequest));
      }
      await Promise.all(watchers.map((watcher) => watcher.complete()));
    } finally {
      for (const watcher of watchers) watcher[Symbol.dispose]();
    }
  };
  return { source: '', isPlan: true, run };
}

function inStore(request: Request, ctx: RowContext, leases: ReadonlyMap<string, string>): Request {
  return mapFields(request, {
    key: (key) => ctx.key + key,
    end: (end) => (end === FROM_KEY ? ctx.all.end : ctx.key + end),
    lease: (name) => leases.get(name) ?? ctx.leaseId,
    revision: (at) => ctx.audit.revisionInStore(at) ?? ctx.audit.latest + FAR_AHEAD,
  });
}
