/** Writes requests for keys and leases as commands of etcdctl, for stores without a gateway. */
import type { Compare, RequestOp, TxnRequest, WatchRequest } from '../../../src/api';
import { plainMessage } from '../../../src/etcd/client';
import type { Message } from '../../cluster/transcript';

export class NotExpressible extends Error {}

const commands: Readonly<Record<string, string>> = {
  Range: 'get',
  Put: 'put',
  DeleteRange: 'del',
  Watch: 'watch',
};

const flags: Readonly<Record<string, (value: string) => string>> = {
  revision: (value) => `--rev=${value}`,
  startRevision: (value) => `--rev=${value}`,
  limit: (value) => `--limit=${value}`,
  keysOnly: () => '--keys-only',
  prevKv: () => '--prev-kv',
  ignoreLease: () => '--ignore-lease',
  ignoreValue: () => '--ignore-value',
  lease: (id) => `--lease=${leaseWord(id)}`,
  serializable: () => '--consistency=s',
  sortOrder: (value) => `--order=${['', 'ASCEND', 'DESCEND'][Number(value)]}`,
  sortTarget: (value) => `--sort-by=${['', 'VERSION', 'CREATE', 'MODIFY', 'VALUE'][Number(value)]}`,
};

/** Returns the id of a lease as etcdctl takes it. The zeros make it a text of its own. */
export function leaseWord(id: string): string {
  return BigInt.asUintN(64, BigInt(id)).toString(16).padStart(20, '0');
}

function printable(text: string): string {
  if (/^[ -~]*$/.test(text)) return text;
  throw new NotExpressible('binary keys or values');
}

function wordsOf(rpc: string, request: unknown): readonly string[] {
  const fields = plainMessage(request, ['watchId']) as Readonly<Record<string, string>>;
  const { key = '', rangeEnd, value = '', ...options } = fields;
  const unknown = rpc in commands ? Object.keys(options).find((name) => !flags[name]) : rpc;
  if (unknown !== undefined) throw new NotExpressible(unknown);
  const isOpen = rangeEnd === '\0';
  if (isOpen && rpc === 'Watch' && key > '\0') throw new NotExpressible('a watch to the last key');
  const span = isOpen ? [key === '\0' ? '' : key] : [key, ...(rangeEnd ? [rangeEnd] : [])];
  // After `--`, a watch would run its next argument as a program, so no key may look like a flag.
  const operands = (rpc === 'Put' ? [key, ...(options['ignoreValue'] ? [] : [value])] : span).map(
    printable,
  );
  if (operands.some((word) => word.startsWith('-'))) throw new NotExpressible('a leading dash');
  return [
    commands[rpc]!,
    ...operands,
    ...(isOpen ? [rpc === 'Watch' ? '--prefix' : '--from-key'] : []),
    ...Object.entries(options).map(([name, option]) => flags[name]!(option)),
  ];
}

function comparisonOf({ key, rangeEnd, target, result, targetUnion }: Compare): string {
  if (rangeEnd.length > 0) throw new NotExpressible('a comparison of a range');
  if (targetUnion?.$case === 'lease') throw new NotExpressible('a comparison of a lease');
  const [left, right] = [key, targetUnion?.value ?? 0].map((one) => printable(String(one)));
  const field = ['version', 'create', 'mod', 'value'][target];
  const sign = ['=', '>', '<', '!='][result];
  return `${field}(${JSON.stringify(left)}) ${sign} ${JSON.stringify(right)}`;
}

function operationOf({ request }: RequestOp): string {
  const rpc = request?.$case.replace('request', '') ?? 'an empty operation';
  const [command, ...words] = wordsOf(rpc, request?.value);
  return [command, ...words.map((word) => JSON.stringify(word))].join(' ');
}

/** Returns the arguments; those of `txn` are the lines of its input. @throws NotExpressible */
export function etcdctlWords(rpc: string, requests: readonly Message[]): readonly string[] {
  const [request = {}, ...others] = requests;
  if (others.length > 0) throw new NotExpressible('several requests on one stream');
  if (rpc === 'Compact') return ['compaction', String(request['revision'])];
  if (rpc === 'LeaseGrant') return ['lease', 'grant', String(request['TTL'])];
  if (rpc === 'LeaseRevoke') return ['lease', 'revoke', leaseWord(String(request['ID']))];
  if (rpc === 'Watch') return wordsOf(rpc, (request as Partial<WatchRequest>).requestUnion?.value);
  if (rpc !== 'Txn') return wordsOf(rpc, request);
  const { compare, success, failure } = request as unknown as TxnRequest;
  const parts = [compare.map(comparisonOf), success.map(operationOf), failure.map(operationOf)];
  return ['txn', ...parts.flatMap((lines) => [...lines, ''])];
}
