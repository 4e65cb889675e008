/**
 * Jepsen's `bank` checker: every read must show the same total and no negative balance. A missing
 * account counts as 0. Without the `total` option, the most common total is the expected one.
 */

import { formatValue, type Operation } from '../../src/history';
import type { Partition } from '../checker/decider';
import type { Conflict } from '../checker/conflict';
import type { NameOf } from '../deciders';
import { abbreviatedJson } from '../objects/elements';
import type { Model } from '../model';
import { ModelError } from '../modelError';
import { amountOf, isLess, isSameAmount, sumOf, type Amount } from '../objects/amounts';
import { criterionModel, type InconclusiveResult } from './criterion';

export interface BankOptions {
  /** Expected sum of all balances. Default: the most common total among the reads. */
  readonly total?: number;
  /** Whether accounts may be below zero. Default false. */
  readonly negativeBalances?: boolean;
}

export function bank(options: BankOptions = {}): Model<null> {
  return criterionModel({
    name: options.negativeBalances === true ? 'bank-overdrawn' : 'bank',
    operations: ['transfer', 'read'],
    describeOperation,
    judge: (part, name) => checkBank(part, name, options),
  });
}

function describeOperation({ f, input, output, outcome }: Operation): string {
  const end = outcome === 'ok' ? '' : ` -> ${outcome === 'fail' ? 'failed' : 'unknown'}`;
  if (f === 'transfer') return `transfer(${abbreviatedJson(input)})${end}`;
  return `read() -> ${outcome === 'ok' ? abbreviatedJson(output) : outcome}`;
}

type Balances = ReadonlyMap<string, unknown>;

function balancesOf(operation: Operation): Balances {
  const { output } = operation;
  if (output instanceof Map) {
    return new Map([...(output as Map<unknown, unknown>)].map(([k, v]) => [formatValue(k), v]));
  }
  // A read returns an object keyed by account, or a list indexed by account number.
  if (typeof output !== 'object' || output === null) {
    throw new ModelError(operation, 'a read of the accounts did not return a map');
  }
  return new Map(Object.entries(output));
}

interface Read {
  readonly at: number;
  readonly total: Amount;
}

function checkBank(
  { operations }: Partition,
  name: NameOf,
  { total: configuredTotal, negativeBalances = false }: BankOptions,
): Conflict | InconclusiveResult | undefined {
  const reads: Read[] = [];
  for (const [at, operation] of operations.entries()) {
    if (operation.f !== 'read' || operation.outcome !== 'ok') continue;
    let total: Amount = 0;
    for (const [account, value] of balancesOf(operation)) {
      const balance = amountOf(value);
      const why =
        balance === undefined
          ? `account ${account} holds ${formatValue(value)}`
          : isLess(balance, 0) && !negativeBalances
            ? `account ${account} is below zero: ${balance}`
            : undefined;
      if (why !== undefined) return { culprit: at, involved: [], why };
      total = sumOf(total, balance!);
    }
    reads.push({ at, total });
  }
  if (reads.length === 0) return { reason: 'the accounts were never read' };
  const change = configuredTotal === undefined ? findTotalChange(reads) : undefined;
  if (change !== undefined) {
    const [last, next] = change;
    const transfers = operations.flatMap(({ f, outcome }, i) =>
      f === 'transfer' && outcome !== 'fail' && i > last.at && i < next.at ? i : [],
    );
    const why = `the balances add up to ${next.total}, but added up to ${last.total} until`;
    const involved = [last.at, ...transfers.slice(-TRANSFERS_SHOWN_MAX)];
    return { culprit: next.at, involved, why: `${why} ${name(last.at)}`, isMinimal: false };
  }
  const usualRead = readWithCommonTotal(reads);
  const expectedTotal = configuredTotal ?? usualRead.total;
  const wrongRead = reads.find(({ total }) => !isSameAmount(total, expectedTotal));
  if (wrongRead === undefined) return undefined;
  const why = `the balances add up to ${wrongRead.total} instead of ${expectedTotal}`;
  if (configuredTotal !== undefined) return { culprit: wrongRead.at, involved: [], why };
  const evidence = `${name(usualRead.at)} shows`;
  return { culprit: wrongRead.at, involved: [usualRead.at], why: `${why}, as ${evidence}` };
}

/**
 * Returns the two reads between which the total changed permanently, if it did so exactly once. A
 * single deviating first read does not count, since that read may itself be wrong.
 */
function findTotalChange(reads: readonly Read[]): readonly [Read, Read] | undefined {
  const first = reads[0]!.total;
  const at = reads.findIndex(({ total }) => !isSameAmount(total, first));
  if (at < 2) return undefined;
  const next = reads[at]!;
  const isPermanent = reads.slice(at).every(({ total }) => isSameAmount(total, next.total));
  return isPermanent ? [reads[at - 1]!, next] : undefined;
}

const TRANSFERS_SHOWN_MAX = 3;

/** Returns the first read that shows the most common total. */
function readWithCommonTotal(reads: readonly Read[]): Read {
  const groups = [...Map.groupBy(reads, ({ total }) => String(total)).values()];
  return groups.reduce((largest, group) => (group.length > largest.length ? group : largest))[0]!;
}
