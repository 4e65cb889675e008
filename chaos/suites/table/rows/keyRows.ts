/**
 * Rows of the handling of keys. Each sends the same requests for another set of names that a
 * store may confuse, and leaves the responses to the model. Ordinary names are their control.
 */
import { prefixEnd } from '../../../../src/etcd/client';
import { op, type EtcdRequest, type RequestOf } from '../../../../src/history';
import { get, update } from '../../../../src/etcd/kubernetes/requests';
import { pause } from '../../../time/wait';
import { ifSupported } from '../assertions';
import { allWith, compacting, type RowDefinition, type RowDefinitions } from '../rowDefinition';
import type { RowContext } from '../rowContext';
import { MANY_WATCHES, QUIET_MS, watching } from '../watcher';

export const ORDINARY = 'keys with ordinary names';
/** For a row that fails only for the mismatches that ordinary requests do not have. */
export const controlled = { control: ORDINARY } as const;

const NAMESPACE = /^[a-z\d-]+$/;
/** The first is deleted. It sorts between the others, so that it changes their pages. */
const ordinaryNames = ['six', 'one', 'two', 'ten'];

type Form = (key: string, revision: number) => EtcdRequest;

const listOf = (key: string, options?: object): RequestOf<'range'> =>
  op.range(key, { end: prefixEnd(key), ...options });
const folderOf = (key: string): string => key.slice(0, key.lastIndexOf('/') + 1);
const pageAfter = (key: string, revision: number): RequestOf<'range'> => ({
  ...listOf(folderOf(key), { limit: 1, revision }),
  key: `${key}\0`,
});

const readForms: readonly Form[] = [
  (key) => get(key),
  (key) => op.range(key),
  get,
  (key) => listOf(folderOf(key)),
  (key) => listOf(folderOf(key), { countOnly: true }),
  (key) => listOf(folderOf(key), { keysOnly: true }),
  (key) => ({ ...listOf(folderOf(key)), f: 'rangeStream' }),
  pageAfter,
  (key, revision) => ({ ...pageAfter(key, revision), f: 'rangeStream' }),
];
/** Kubernetes sends no prefix that ends within a name, and no count of the past. */
const etcdReadForms: readonly Form[] = [
  (key) => listOf(key),
  (key, revision) => listOf(folderOf(key), { countOnly: true, revision }),
];

/** Returns a function that sends each form that the store serves for an ordinary key. */
async function senderOf(ctx: RowContext, forms: readonly Form[], revision: number) {
  const served = await Promise.all(
    forms.map((form) => ifSupported(ctx.send(form(`${ctx.key}sample/a`, revision)))),
  );
  return (names: readonly string[], at: number): Promise<unknown> => {
    const requests = forms.flatMap((form, i) =>
      served[i] ? names.map((name) => form(ctx.key + name, at)) : [],
    );
    const distinct = new Map(requests.map((request) => [JSON.stringify(request), request]));
    return Promise.all([...distinct.values()].map((request) => ctx.send(request)));
  };
}

/** Makes the keys older than a compaction, one of them after an update and one after a deletion. */
async function compactAfter(ctx: RowContext, keys: readonly string[]): Promise<number> {
  const old = await ctx.put(keys[0]!, 'updated');
  await ctx.remove(keys[1]!);
  await ctx.put(keys[1]!, 'recreated');
  await ctx.write('in/gone=1');
  await ctx.remove('in/gone');
  const revision = await ctx.write('last/a=1');
  await ctx.send({ f: 'compact', value: { revision, physical: !ctx.isKubernetes } });
  await pause(QUIET_MS);
  // A read of a compacted revision is rejected, or else must be right.
  for (const form of [get, pageAfter]) await ifSupported(ctx.send(form(ctx.key + keys[1]!, old)));
  return revision;
}

/** Each name is that of a key and of a folder. The first is deleted while the others stay. */
function among(names: readonly string[], age?: typeof compactAfter): RowDefinition['run'] {
  return watching(async (ctx, watcher) => {
    const first = await ctx.write('sample/a=1');
    const ofEtcd = (forms: readonly Form[]): readonly Form[] => (ctx.isKubernetes ? [] : forms);
    const read = await senderOf(ctx, [...readForms, ...ofEtcd(etcdReadForms)], first);
    const conflict = await senderOf(ctx, [(key) => update(key, first, 'conflict')], first);
    const deleteAll = await senderOf(
      ctx,
      ofEtcd([(key) => op.delete(key, { end: prefixEnd(key) })]),
      first,
    );
    const hasWatches = (await ifSupported(watcher.createAfter(first, 'unused/'))) !== undefined;

    ctx.isSettingUp = false;
    const leaves = names.map((name) => `in/${name}`);
    const folders = names.filter((name) => !ctx.isKubernetes || NAMESPACE.test(name));
    const keys = [...leaves, ...folders.map((name) => `${name}/a`)];
    let revision = first;
    for (const [i, key] of keys.toReversed().entries()) {
      await ctx.get(key);
      revision = await ctx.put(key, `old${i}`);
    }
    revision = (await age?.(ctx, keys)) ?? revision;
    const watched = hasWatches ? ['', ...leaves, ...folders.map((name) => `${name}/`)] : [];
    for (const name of watched) await ifSupported(watcher.createAfter(revision, name));

    await ctx.remove(keys[0]!);
    await read(keys, revision);
    for (const key of leaves.slice(0, 2)) await conflict([key], revision);
    for (const [i, key] of keys.entries()) await ctx.put(key, `new${i}`);
    await deleteAll([`${names[0]}/`], revision);
    await ctx.remove(keys[1]!);
    await ctx.put(keys[1]!, 'last');
    // The folder of this missing key has all the others.
    await read(['0', keys[1]!], revision);
    // A store may match the keys of past events in another way than those of live ones.
    for (const name of watched) await watcher.replayAfter(revision, name);
  });
}

function rowsFor(
  source: string,
  sets: Readonly<Record<string, readonly string[]>>,
): RowDefinitions {
  const awkward = Object.entries({
    'keys that are prefixes of each other': ['web', 'web-2', 'web0', 'we'],
    'keys that differ in case': ['web', 'Web', 'WEB', 'Zed'],
    ...sets,
  }).map(([title, names]) => [title, { source, isAboutKeys: true, run: among(names) }] as const);
  return {
    [ORDINARY]: { source, tests: [MANY_WATCHES], isAboutKeys: true, run: among(ordinaryNames) },
    ...allWith(controlled, {
      ...Object.fromEntries(awkward),
      'keys that are older than the last compaction': {
        ...compacting,
        source: 'KV.Compact',
        run: among(ordinaryNames, compactAfter),
      },
    }),
  };
}

/** The longest name of a Kubernetes object has 253 characters. */
const longNames = ['a', 'b'].map((last) => last.padStart(253, 'long.'));
const punctuation = ['a.b', 'a-b', 'a:b', 'a b', "a'b", 'a\\b', 'a*[b', 'a#$b'];

export const keyRows = rowsFor('KeyValue.key', {
  'keys with _ or %': ['a_b', 'a%', 'axb', 'aXyb'],
  'keys with punctuation': punctuation,
  'keys with repeated slashes or dots': ['a//b', 'a/b', 'c/../a/b'],
  'keys that are long, or not ASCII': ['é', 'e', '日本', ...longNames],
  'keys with the bytes 0x00 and 0xff': ['a\udcff', 'b\0c', 'b\0d', 'a\udcfe', '\udcff\udcff'],
});

/** The name of a role may have any character but `/` and `%`. */
export const objectKeyRows = rowsFor('RunTestKeySchema', {
  'keys with _': ['a_b', 'a__', 'axb'],
  'keys with punctuation': punctuation,
  'keys that are long, or not ASCII': ['é', 'e', '日本', ...longNames],
});
