/** Describes the cluster and the requests of a plan in words. */
import { describeFields, describeRequest, describeSpan } from '../../../models/etcd/etcdDescribe';
import { plainMessage } from '../../../src/etcd/client';
import { abbreviateHuge } from '../calls/text';
import type { ClusterPlan, Request } from './plan';
import { isEtcdRequest } from './requestShapes';

export function describeCluster({ members, flags = [], tls, keys, aged }: ClusterPlan): string {
  const size = members === 1 ? '1 member' : `${members} members`;
  const parts = [size, aged && 'aged', tls && 'TLS', keys && `${keys} keys`, flags.join(' ')];
  return parts.filter(Boolean).join(', ');
}

/** Abbreviates the padding of values. With `x{100,}`, megabytes would overflow the stack. */
export function withoutPadding(text: string): string {
  return text.replaceAll(/x{100}x*/g, ({ length }) => `<${length} times x>`);
}

export function describePlanned(request: Request): string {
  switch (request.f) {
    case 'call':
      return abbreviateHuge(
        `${request.rpc} ${describeFields(plainMessage(request.request), true)}`,
      );
    case 'access': {
      const { change, user, role, permission: granted, password } = request.value;
      const name = /able$/.test(change) ? `${change} authentication` : wordsOf(change);
      const range = granted && `${granted.access} ${describeSpan(granted.key, granted.rangeEnd)}`;
      const parts = [user, user && role && 'to', role, range, password];
      return [name, ...parts].filter(Boolean).join(' ');
    }
    case 'lock':
    case 'campaign':
      return `${request.f} "${request.key}" with lease ${request.value.lease}`;
    case 'scan': {
      const { times } = request.value;
      const read = 'get the first of the initial keys, sorted by value';
      return times === 1 ? read : `txn do { ${times} times: ${read} }`;
    }
    default:
      if (request.f === 'watch' || isEtcdRequest(request))
        return withoutPadding(describeRequest(request, true));
      return `${request.f}${'value' in request ? ` ${describeFields(request.value, true)}` : ''}`;
  }
}

function wordsOf(camelCase: string): string {
  return camelCase.replaceAll(/[A-Z]/g, ' $&').toLowerCase();
}
