/**
 * Says where the behaviour of a row is documented. A row names its source in one of these forms:
 * - `RangeRequest.limit` or `KV.Txn`: the comment on that field or call in etcd's protobuf files
 * - `ErrCompacted`: an error that etcd's client recognises by its text
 * - `guarantees: revision` or `limits: request size limit`: a section of etcd's manual
 * - `RunTestCreate`: one of Kubernetes' own tests of a storage backend
 * - `apiserver: etcd3/compact.go`: Kubernetes' storage code, where no such test covers a request
 */
import type { ApiSource } from '../../../reports';

const MANUAL = 'https://etcd.io/docs/v3.6';
const STORAGE = 'https://github.com/kubernetes/apiserver/tree/v0.38.0/pkg/storage';
const pages: Readonly<Record<string, string>> = {
  guarantees: 'learning/api_guarantees',
  api: 'learning/api',
  limits: 'dev-guide/limit',
};

export function sourceOf(name: string): ApiSource {
  const [page = '', section] = name.split(': ');
  if (page === 'apiserver') return { name, url: `${STORAGE}/${section}` };
  if (section !== undefined)
    return { name, url: `${MANUAL}/${pages[page]}/#${section.toLowerCase().replaceAll(' ', '-')}` };
  if (name.startsWith('Run')) return { name, url: `${STORAGE}/testing` };
  if (name.startsWith('Err'))
    return { name, url: `https://pkg.go.dev/go.etcd.io/etcd/api/v3/v3rpc/rpctypes#${name}` };
  return { name, url: `${MANUAL}/dev-guide/api_reference_v3/` };
}
