/** Checks responses against the etcd model's state, either immutable or updated in place. */

import { addTo } from '../../src/base/helpers/lists';
import type { Operation, RangeInput } from '../../src/history';
import { responseDifference } from './etcdResponses';
import type { EtcdInitialContents } from './etcdInitialContents';
import { evaluate, type Changes, type EtcdState, type Version } from './etcdStore';
import type { KeyChange, Replica } from '../revisions/revisionedStore';
import { SortedKeys } from './sortedKeys';

export function isSerializable({ f, input }: Operation): boolean {
  return f === 'range' && (input as RangeInput | null | undefined)?.serializable === true;
}

/** Returns the operation's key changes, or a message if the state rules out its response. */
export function checkResponse(state: EtcdState, operation: Operation): string | Changes {
  const { outcome, output, rev } = operation;
  if (predatesHistory(state, operation)) return new Map();
  const at = isSerializable(operation) ? rev : undefined;
  const { output: expected, changes } = evaluate(state, operation, at);
  if (outcome === 'info') return changes;
  if (expected === undefined) {
    return `the requested revision is not available in the store at revision ${state.revision}`;
  }
  const revision = changes.size > 0 ? state.revision + 1 : state.revision;
  const difference = responseDifference(expected, output);
  if (difference !== undefined) return `at revision ${revision} ${difference}`;
  if (at === undefined && rev !== undefined && rev !== revision)
    return revisionMismatch(revision, rev);
  return changes;
}

/** Whether a read requests a revision from before the history began. */
function predatesHistory({ past }: EtcdState, { f, input }: Operation): boolean {
  const { revision = 0 } = (input ?? {}) as RangeInput;
  return past !== undefined && f === 'range' && revision > 0 && revision < past.revision;
}

function revisionMismatch(expected: number, rev: number): string {
  return `its revision would be ${expected}, not ${rev}`;
}

export class EtcdReplica implements Replica {
  private readonly keys = new Map<string, Version[]>();
  private readonly existing = new SortedKeys();
  /** For each checked read of a past revision: how it was wrong, or undefined if correct. */
  private readonly past = new Map<Operation, string | undefined>();
  /** The key of each change so far, in revision order. */
  private readonly changedKeys: string[] = [];
  protected state: EtcdState;

  constructor(
    revision: number,
    private readonly initialContents?: EtcdInitialContents,
  ) {
    for (const kv of initialContents?.keys ?? []) {
      this.keys.set(kv.key, [{ mod: kv.mod, kv }]);
      this.existing.add(kv.key);
    }
    this.state = this.stateAt(revision);
  }

  apply(operation: Operation): string | undefined {
    if (this.past.has(operation)) return this.applyPast(operation);
    const changes = checkResponse(this.state, operation);
    if (typeof changes === 'string') return changes;
    this.commit(changes);
    return undefined;
  }

  /** Applies an indeterminate request and returns its changes. */
  applyIndeterminate(operation: Operation): readonly KeyChange[] {
    const { changes } = evaluate(this.state, operation);
    this.commit(changes);
    return listOf(changes);
  }

  private commit(changes: Changes): void {
    if (changes.size === 0) return;
    const revision = this.state.revision + 1;
    for (const [key, kv] of changes) {
      const existed = this.keys.get(key)?.at(-1)?.kv !== undefined;
      addTo(this.keys, key, { mod: revision, kv });
      this.changedKeys.push(key);
      this.existing.update(key, existed, kv !== undefined);
    }
    this.state = this.stateAt(revision);
  }

  rewind(revision: number): void {
    for (let key = this.changedKeys.at(-1); key !== undefined; key = this.changedKeys.at(-1)) {
      const versions = this.keys.get(key)!;
      if (versions.at(-1)!.mod <= revision) break;
      this.changedKeys.pop();
      const existed = versions.pop()!.kv !== undefined;
      const exists = versions.at(-1)?.kv !== undefined;
      if (versions.length === 0) this.keys.delete(key);
      this.existing.update(key, existed, exists);
    }
    this.state = this.stateAt(revision);
  }

  checkPastRead(operation: Operation): string | undefined {
    const input = { ...(operation.input as RangeInput), revision: 0 };
    const { output } = evaluate(this.state, { ...operation, input });
    const difference = responseDifference(output!, operation.output);
    this.past.set(operation, difference);
    return difference;
  }

  changes(operation: Operation): readonly KeyChange[] {
    return listOf(evaluate(this.state, operation).changes);
  }

  describe(): string {
    return describeEtcdState(this.state);
  }

  private stateAt(revision: number): EtcdState {
    const { keys, existing, initialContents: past } = this;
    return { revision, compacted: 0, keys, existing, ...(past && { past }) };
  }

  private applyPast(operation: Operation): string | undefined {
    const { revision } = this.state;
    const difference = this.past.get(operation);
    if (difference !== undefined) return `at revision ${revision} ${difference}`;
    const { rev = revision } = operation;
    return rev === revision ? undefined : revisionMismatch(revision, rev);
  }
}

function listOf(changes: Changes): readonly KeyChange[] {
  return [...changes].map(([key, kv]) => ({ key, value: kv?.value }));
}

export function describeEtcdState({ revision, keys }: EtcdState): string {
  const kvs = [...keys.values()].flatMap((versions) => versions.at(-1)?.kv ?? []);
  const pairs = kvs.sort((a, b) => (a.key < b.key ? -1 : 1)).map((kv) => `${kv.key} = ${kv.value}`);
  return `revision ${revision}: ${pairs.join(', ')}`;
}
