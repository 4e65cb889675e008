/**
 * Finds stores that keep only the last few revisions of each key. Such a store may report an old
 * revision as compacted, which makes clients list again, but it must not omit data silently.
 */
import { findingKinds } from '../../../models';
import { prefixEnd } from '../../../src/client';
import { pass, violation, watchMark, type Stage, type TestVerdict } from '../../stage';
import { ObjectWriter, type Change } from '../objects';
import type { Situation } from '../situation';
import { Listener } from '../watches/listener';

const PREFIX = '/registry/leases/';
const everyKey = { key: PREFIX, end: prefixEnd(PREFIX) };
const CHANGE_COUNT = 100;
const PAGE_SIZE = 2;
const names = ['a', 'b', 'c', 'recreated', 'removed', 'updated', 'z'];
/** Time in which a surplus event would arrive after the expected ones. */
const SILENCE_MS = 300;

async function createKeys(writer: ObjectWriter): Promise<void> {
  for (const name of names) await writer.write(PREFIX + name, 'first');
}

/** Changes one key 100 times. Others are deleted and created again, deleted, and created. */
async function changeKeys(writer: ObjectWriter): Promise<void> {
  for (let i = 1; i <= CHANGE_COUNT; i += 1) {
    await writer.write(`${PREFIX}updated`, `v${i}`);
    if (i % 4 !== 0) continue;
    await writer.write(`${PREFIX}recreated`);
    await writer.write(`${PREFIX}recreated`, `v${i}`);
  }
  await writer.write(`${PREFIX}removed`);
  await writer.write(`${PREFIX}new`, 'first');
}

const common = {
  trigger: 'client',
  isSentByKubernetes: true,
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1 },
  seconds: 3,
  tags: ['kubernetes'],
} as const;

/** Reads each key at `revision`, at which all keys had their first value. */
async function checkOldValues(stage: Stage, revision: number): Promise<TestVerdict | undefined> {
  for (const name of names) {
    const read = stage.client.range({ key: PREFIX + name, revision });
    const step = await read;
    if (step.type !== 'ok' && step.reason === 'compacted') continue;
    const value = (await stage.done(read)).value.kvs[0]?.value;
    if (value === 'first') continue;
    const expected = '"first", or the error that the revision is compacted';
    return violation(value === undefined ? 'no key' : `"${value}"`, expected, { step });
  }
  return undefined;
}

const pagesOfABusyKey: Situation = {
  ...common,
  name: 'pages-while-one-key-changes',
  promise: `A paginated list is complete even if a key changes ${CHANGE_COUNT} times between pages`,
  failureTitle: 'A read at an earlier revision was wrong after one key had changed many times',
  category: 'reads',
  effect: 'A client treats a key that is missing from a list as deleted.',
  run: async (stage) => {
    const { client } = stage;
    const writer = new ObjectWriter(stage);
    await createKeys(writer);
    let page = await stage.done(client.range({ ...everyKey, limit: PAGE_SIZE }));
    const { revision } = page;
    const listed = [...page.value.kvs];
    // Nothing has changed yet, so this failure must not be blamed on the changes.
    if (!page.value.more && listed.length < names.length) {
      const kind = findingKinds.incomplete;
      return violation('a last page that lacks keys', 'more pages', { step: page, kind });
    }
    await changeKeys(writer);
    while (page.value.more && page.value.kvs.length > 0 && listed.length <= names.length) {
      const key = `${listed.at(-1)!.key}\0`;
      const read = client.range({ ...everyKey, key, limit: PAGE_SIZE, revision });
      const outcome = await read;
      if (outcome.type !== 'ok' && outcome.reason === 'compacted') {
        return pass({ changes: writer.changes.length, compacted: 1 });
      }
      page = await stage.done(read);
      listed.push(...page.value.kvs);
    }
    const actual = listed.map(({ key, value }) => `${key.slice(PREFIX.length)}=${value}`).join(' ');
    const expected = names.map((name) => `${name}=first`).join(' ');
    if (actual !== expected) return violation(`pages with ${actual}`, expected, { step: page });
    const counts = { changes: writer.changes.length, keys: listed.length };
    return (await checkOldValues(stage, revision)) ?? pass(counts);
  },
};

/** Watches from `revision`. The events must be `changes`, or some of the first and an error. */
async function checkResumedWatch(
  stage: Stage,
  keys: { readonly key: string; readonly end?: string },
  revision: number,
  changes: readonly Change[],
): Promise<TestVerdict | undefined> {
  using listener = new Listener(stage);
  listener.stream.create({ ...keys, revision, prevKv: true });
  const isCanceled = (): boolean => listener.of('canceled').length > 0;
  const hasLast = (): boolean => listener.of('event').at(-1)?.revision === changes.at(-1)!.revision;
  await listener.untilOrIdle(() => hasLast() || isCanceled());
  await stage.sleep(SILENCE_MS);
  const describe = (event: Omit<Change, 'key'> | undefined): string =>
    event === undefined ? 'no event' : `${event.text} at revision ${event.revision}`;
  const events = listener.of('event');
  const isCompacted = listener.of('canceled').some(({ reason }) => reason === 'compacted');
  const count = isCompacted ? events.length : Math.max(events.length, changes.length);
  for (let i = 0; i < count; i += 1) {
    if (describe(events[i]) === describe(changes[i])) continue;
    const actual = `${events.length} events; number ${i + 1} is ${describe(events[i])}`;
    const expected = `${changes.length} events; number ${i + 1} is ${describe(changes[i])}`;
    return violation(actual, expected, { step: watchMark(), kind: findingKinds.missed });
  }
  return undefined;
}

const watchOfABusyKey: Situation = {
  ...common,
  name: 'watch-resumed-after-many-changes',
  promise: `A watch that resumes after ${CHANGE_COUNT} changes of one key gets each of them once`,
  failureTitle: 'A resumed watch silently missed changes of a key that had changed many times',
  category: 'events',
  run: async (stage) => {
    const writer = new ObjectWriter(stage);
    await createKeys(writer);
    const { revision } = await stage.done(stage.client.range(everyKey));
    await changeKeys(writer);
    const changes = writer.changes.slice(names.length);
    const key = `${PREFIX}updated`;
    const changesOfKey = changes.filter((change) => change.key === key);
    return (
      (await checkResumedWatch(stage, everyKey, revision + 1, changes)) ??
      (await checkResumedWatch(stage, { key }, revision + 1, changesOfKey)) ??
      pass({ changes: changes.length })
    );
  },
};

export const busyKeySituations: readonly Situation[] = [pagesOfABusyKey, watchOfABusyKey];
