/**
 * Registers (read, write, cas) in one etcd store. Each response carries its header revision, and a
 * read also carries the key's mod revision.
 *
 * Stricter than `register`, because revisions are checked too. A read from an old revision may
 * return a value that other reads still see; only revision and real time together show it is stale.
 */

import { formatValue, type History, type Operation, type WatchedChange } from '../../src/history';
import { ModelError } from '../modelError';
import { labelByResponse, type Effect, type Model } from '../model';
import { decideBySearch } from '../checker/searchDecider';
import { describeRegisterOperation, isObservedFailure } from '../objects/register';
import {
  casOf,
  registerOperations,
  registerValue,
  type RegisterValue,
} from '../registers/registerValue';
import { revisionsDecider } from '../revisions/revisions';
import type {
  KeyChange,
  Replica,
  RevisionedStore,
  RevisionRole,
  KeyObservation,
} from '../revisions/revisionedStore';

interface Register {
  readonly value: RegisterValue;
  readonly mod: number;
}

/** The revision and all registers of the store; keys that were never written are absent. */
export interface EtcdRegisterState {
  readonly revision: number;
  readonly cells: Readonly<Record<string, Register>>;
}

export interface EtcdRegisterOptions {
  /** Revision of the store before the first operation. Default 1, that of an empty etcd. */
  readonly initialRevision?: number;
  /** The watched changes from the first revision on. Default: the history's watch events. */
  readonly watch?: readonly WatchedChange[];
}

const emptyCell: Register = { value: null, mod: 0 };

/** Returns why the response is impossible for this register and store revision, if it is. */
function mismatchOf(operation: Operation, cell: Register, revision: number): string | undefined {
  const { f, outcome, rev, mod } = operation;
  if (outcome === 'info') return undefined;
  const isChange = outcome === 'ok' && f !== 'read';
  const expected = isChange ? revision + 1 : revision;
  if (rev !== undefined && rev !== expected) return `its revision would be ${expected}, not ${rev}`;
  const contents = `${operation.key ?? 'the register'} held ${formatValue(cell.value)}`;
  if (f === 'read') {
    if (registerValue(operation.output) !== cell.value) {
      return `at revision ${revision} ${contents}, written at revision ${cell.mod}`;
    }
    if (mod !== undefined && mod !== cell.mod) {
      return `at revision ${revision} the last change was at revision ${cell.mod}, not ${mod}`;
    }
  } else if (f === 'cas') {
    const matches = casOf(operation)[0] === cell.value;
    if (matches !== (outcome === 'ok')) return `at revision ${revision} ${contents}`;
  }
  return undefined;
}

/** Returns the value that the operation writes; undefined when it changes nothing. */
function newValueOf(operation: Operation, cell: Register): RegisterValue | undefined {
  switch (operation.f) {
    case 'read':
      return undefined;
    case 'write':
      return registerValue(operation.input);
    case 'cas': {
      if (operation.outcome === 'fail') return undefined;
      const [from, to] = casOf(operation);
      return from === cell.value ? to : undefined;
    }
    default:
      throw new ModelError(operation, `a register has no operation "${operation.f}"`);
  }
}

function step(state: EtcdRegisterState, operation: Operation): EtcdRegisterState | undefined {
  const key = operation.key ?? '';
  const cell = state.cells[key] ?? emptyCell;
  if (mismatchOf(operation, cell, state.revision) !== undefined) return undefined;
  const value = newValueOf(operation, cell);
  if (value === undefined) return state;
  const revision = state.revision + 1;
  return { revision, cells: { ...state.cells, [key]: { value, mod: revision } } };
}

function describeCells(revision: number, cells: readonly (readonly [string, Register])[]): string {
  const sorted = [...cells].sort(([a], [b]) => (a < b ? -1 : 1));
  const entries = sorted.map(([key, { value }]) => `${key} = ${formatValue(value)}`);
  return `revision ${revision}: ${entries.join(', ')}`;
}

class RegisterReplica implements Replica {
  private readonly cells = new Map<string, Register>();

  constructor(private revision: number) {}

  apply(operation: Operation): string | undefined {
    const key = operation.key ?? '';
    const cell = this.cells.get(key) ?? emptyCell;
    const mismatch = mismatchOf(operation, cell, this.revision);
    if (mismatch !== undefined) return mismatch;
    const value = newValueOf(operation, cell);
    if (value !== undefined) this.cells.set(key, { value, mod: ++this.revision });
    return undefined;
  }

  changes(operation: Operation): readonly KeyChange[] {
    const key = operation.key ?? '';
    const value = newValueOf(operation, this.cells.get(key) ?? emptyCell);
    return value === undefined ? [] : [{ key, value }];
  }

  describe(): string {
    return describeCells(this.revision, [...this.cells]);
  }
}

/** Converts the value of a watched change to a register value. */
function asRegister(change: WatchedChange): WatchedChange {
  return { ...change, value: registerValue(change.value) };
}

function roleOf({ f, outcome, rev }: Operation): RevisionRole {
  if (outcome === 'info') return 'unknown';
  if (rev === undefined) return 'unplaced';
  return outcome === 'ok' && f !== 'read' ? 'change' : 'observe';
}

function observationsOf(operation: Operation): readonly KeyObservation[] {
  const { f, key = '', output, mod } = operation;
  if (f !== 'read' || mod === undefined) return [];
  return [{ key, value: registerValue(output), mod }];
}

function possibleChanges(operation: Operation): readonly KeyChange[] {
  const { f, key = '', input } = operation;
  if (f === 'read') return [];
  return [{ key, value: f === 'write' ? registerValue(input) : casOf(operation)[1] }];
}

function comparedValue(operation: Operation, applies: boolean): KeyChange | undefined {
  const { f, key = '' } = operation;
  return f === 'cas' && applies ? { key, value: casOf(operation)[0] } : undefined;
}

/** Classifies an operation's effect. An indeterminate write adds a revision in any state. */
function effect(operation: Operation): Effect {
  const { f, outcome } = operation;
  if (f === 'read' || outcome === 'fail') return 'observe';
  return f === 'write' && outcome === 'info' ? 'update' : 'any';
}

export function etcdRegister(options: EtcdRegisterOptions = {}): Model<EtcdRegisterState> {
  const initialRevision = options.initialRevision ?? 1;
  const store: RevisionedStore = {
    initialRevision,
    createReplica: () => new RegisterReplica(initialRevision),
    role: roleOf,
    observations: observationsOf,
    readModRevision: ({ f, mod }) => (f === 'read' ? mod : 0),
    possibleChanges,
    definiteChanges: possibleChanges,
    found: (operation) => comparedValue(operation, operation.outcome !== 'fail'),
    missed: (operation) => comparedValue(operation, operation.outcome === 'fail'),
    isConditional: ({ f }) => f === 'cas',
    hasDeletes: false,
    missingValue: null,
    describe: describeRegisterOperation,
    search: (part, budget) => decideBySearch(part, model, budget, 'revisions and search'),
  };
  const model: Model<EtcdRegisterState> = {
    name: 'etcd-register',
    operations: registerOperations,
    init: () => ({ revision: initialRevision, cells: {} }),
    step,
    observesFailure: isObservedFailure,
    effect,
    label: labelByResponse,
    deciders: [revisionsDecider(store, options.watch?.map(asRegister))],
    forHistory: ({ watch, operations }: History) => {
      if (watch === undefined || options.watch !== undefined) return undefined;
      const baseRev = options.initialRevision ?? revisionBefore(operations, watch);
      const changes = baseRev > initialRevision ? watch.filter(({ rev }) => rev > baseRev) : watch;
      return etcdRegister({ ...options, initialRevision: baseRev, watch: changes });
    },
    describeOperation: describeRegisterOperation,
    describeState: ({ revision, cells }) => describeCells(revision, Object.entries(cells)),
  };
  return model;
}

/** Returns the store's revision after its own startup writes, before any client request. */
function revisionBefore(operations: readonly Operation[], watch: readonly WatchedChange[]): number {
  const keys = new Set(operations.map(({ key = '' }) => key));
  const firstSeenRevision = operations.reduce(
    (least, op) =>
      Math.min(least, (op.rev ?? Infinity) - Number(op.outcome === 'ok' && op.f !== 'read')),
    Infinity,
  );
  let revision = 1;
  for (const { key, rev } of watch) {
    if (keys.has(key) || rev > firstSeenRevision) break;
    revision = Math.max(revision, rev);
  }
  return revision;
}
