/** Tests the values, pagination and informers of the Kubernetes-style clients. */
import fc from 'fast-check';
import type { EtcdKeyValue, RecordedCompletion } from '../../history';
import { resourceRange, trustsProgress, expandValue, Informer, shortenValue } from '.';
import { PagedList } from './pages';
import { valueName } from './values';

describe('a Kubernetes object value', () => {
  it('can be generated from a short name and reduced to that name again', () => {
    fc.assert(
      fc.property(fc.nat({ max: 5_000 }), fc.nat(), (bytes, id) => {
        const name = valueName(`w${id}`, bytes);
        const value = expandValue(name);
        expect(value).toHaveLength(Math.max(bytes, name.length));
        expect(shortenValue(value)).toBe(name);
      }),
    );
  });

  it('is not reduced to its short name if it is corrupted', () => {
    const value = expandValue(valueName('w1.2', 300));
    expect(shortenValue(`${value.slice(0, 200)}x${value.slice(201)}`)).toContain(
      '(300 characters)',
    );
    expect(shortenValue('of another client')).toBe('of another client');
  });
});

const pods = ['a', 'b', 'c', 'd', 'e'].map((name): EtcdKeyValue => {
  return { key: `${resourceRange('pods').key}${name}`, value: name, mod: 2, version: 1 };
});

/** Returns one page of a list of `pods`, starting at `key`. */
function listResponse(key: string, limit: number, rev: number): RecordedCompletion {
  const rest = pods.filter((kv) => kv.key >= key);
  const kvs = limit === 0 ? rest : rest.slice(0, limit);
  return { type: 'ok', rev, value: { kvs, count: rest.length, more: kvs.length < rest.length } };
}

const compacted = {
  type: 'fail',
  error: 'outOfRange: etcdserver: mvcc: required revision has been compacted',
} as const;

it.each([0, 1, 2, 5, 500])('a paged list gets all keys at one revision: limit %i', (limit) => {
  const pages = new PagedList({ interval: resourceRange('pods'), limit });
  const values: string[] = [];
  const revisions = new Set<unknown>();
  for (let rev = 7, page = pages.next(); page !== undefined; rev += 1, page = pages.next()) {
    const completion = listResponse(page.key!, limit, rev);
    values.push(...(completion.value as { kvs: EtcdKeyValue[] }).kvs.map(({ value }) => value));
    revisions.add((page.value as { revision?: number }).revision);
    pages.observe(completion);
  }
  expect(values).toEqual(['a', 'b', 'c', 'd', 'e']);
  expect([...revisions].filter((revision) => revision !== undefined)).toEqual(
    values.length > limit && limit > 0 ? [7] : [],
  );
});

it('progress notifications are trusted only from etcd 3.4.31 and 3.5.13 on', () => {
  const versions = ['3.4.0', '3.4.30', '3.4.31', '3.5.0', '3.5.12', '3.5.13', '3.10.0'];
  expect(versions.filter(trustsProgress)).toEqual(['3.4.31', '3.5.13', '3.10.0']);
  expect(['dev', '3.6', '3.5.13-rc.0', 'v3.6.0-rc.1'].filter(trustsProgress)).toEqual([
    'v3.6.0-rc.1',
  ]);
});

describe('an informer', () => {
  const newInformer = (): Informer => {
    return new Informer({ interval: resourceRange('pods'), limit: 3, wantsProgress: true });
  };

  it('watches from the revision after its list, and resumes after a progress notification', () => {
    const informer = newInformer();
    for (let page = informer.next(); page !== undefined; page = informer.next()) {
      informer.observe(listResponse(page.key!, 3, 9));
    }
    expect(informer.watch()).toMatchObject({ revision: 10, prevKv: true, progressNotify: true });
    informer.onWatchResponse({ rev: 20, events: [], isProgress: true });
    expect(informer.watch().revision).toBe(21);
  });

  it.each([
    ['unimplemented: unknown method', 'range'],
    ['unknown: unsupported', 'rangeStream'],
  ])('follows the error "%s" of a stream with a %s', (error, f) => {
    const options = { interval: resourceRange('pods'), limit: 3, wantsProgress: true };
    const informer = new Informer({ ...options, isStream: true, wantsPrevious: false });
    informer.observe({ type: 'fail', error });
    expect(informer.next()!.f).toBe(f);
    expect(informer.watch().prevKv).toBeUndefined();
  });

  it('lists again from the beginning when its list or its watch was compacted', () => {
    const informer = newInformer();
    const firstPage = informer.next()!;
    informer.observe(listResponse(firstPage.key!, 3, 9));
    informer.observe(compacted);
    expect(informer.next()).toEqual(firstPage);
    informer.observe(listResponse(firstPage.key!, 0, 9));
    expect(informer.next()).toBeUndefined();
    expect(informer.onWatchResponse({ rev: 0, events: [], isCanceled: true, compacted: 12 })).toBe(
      false,
    );
    expect(informer.next()).toEqual(firstPage);
  });
});
