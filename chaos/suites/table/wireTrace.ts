/** Prints every message of a row as it was on the wire, for the author of a store. */
import { omittedFields } from '../../../src/etcd/client/observers';
import { plainMessage } from '../../../src/etcd/client/wire';
import { rpcOf, type WireTap } from '../../../src/etcd/client/wireTap';

const STRING_LENGTH_MAX = 300;
/** Unlike a history, the trace shows the revision of a header. A snapshot may hold credentials. */
const omitted = [...omittedFields, 'blob', 'clusterId', 'memberId', 'raftTerm'].filter(
  (name) => name !== 'header',
);

function textOf(message: unknown): string {
  return JSON.stringify(plainMessage(message, omitted), (_, value: unknown) =>
    typeof value === 'string' && value.length > STRING_LENGTH_MAX
      ? `<${value.length} characters>`
      : value,
  );
}

/** Each line has the number of its call, since calls overlap. */
export function tracingTap(lines: string[]): WireTap {
  let count = 0;
  return ({ path }) => {
    const call = `${++count} ${rpcOf(path)}`;
    return {
      onRequest: (message) => void lines.push(`> ${call} ${textOf(message)}`),
      onResponse: (message) => void lines.push(`< ${call} ${textOf(message)}`),
      onEnd: (failure) => {
        if (failure && failure.code !== 'cancelled')
          lines.push(`< ${call} ${failure.code}: ${failure.error}`);
      },
    };
  };
}
