/** After a watch has failed, its key, its stream and the other watches must still work. */
import type { FindingKind } from '../../../models';
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import { AuthService } from '../../../src/api';
import { prefixEnd } from '../../../src/client';
import { Undecided, type Stage, type StreamOptions } from '../../stage';
import { caseFailure, verdictOfCases, type Mismatch } from '../cases';
import { ignoredCompaction } from '../ignoredCompaction';
import { ObjectWriter } from '../objects';
import { PASSWORD } from '../permissions/calls';
import { GuardedStore } from '../permissions/store';
import type { Situation } from '../situation';
import type { Listener } from '../watches/listener';
import { Watches } from './watches';

interface Attempt {
  readonly watches: Watches;
  readonly stream: Listener;
  readonly key: string;
}

interface WatchError {
  readonly name: string;
  /** Completes the title "Watches did not work after ...". */
  readonly what: string;
  /** Causes the error. Returns the stream to go on with, if the error used up the old one. */
  readonly cause: (attempt: Attempt) => Promise<Listener | void>;
}

const PREFIX = '/registry/pods/';
const UNKNOWN_ID = 9_999n;
const CHOSEN_ID = 77n;

const compacted: WatchError = {
  name: 'compacted',
  what: 'a watch from a compacted revision',
  cause: async ({ watches, stream, key }) => {
    const watch = await watches.request(stream, { key, revision: 1 }, 'the compacted watch');
    if (typeof watch === 'string') return;
    watch.isCanceled = true;
    await watch.until('canceled');
  },
};

const kubernetesErrors: readonly WatchError[] = [
  {
    name: 'canceled',
    what: 'a watch was canceled',
    cause: async ({ watches, stream, key }) => {
      const watch = await watches.prepare(stream, { key }, 'the canceled watch');
      watch.cancel();
      await watch.until('canceled');
    },
  },
  {
    name: 'closed',
    what: 'a watch stream was closed',
    cause: async ({ watches, key }) => {
      const other = watches.stream();
      await watches.prepare(other, { key }, 'the watch of the closed stream');
      other.stream.create({ key });
      watches.ignore(other);
      other.stream.close();
    },
  },
];

const otherErrors: readonly WatchError[] = [
  {
    name: 'empty-range',
    what: 'a watch of an empty range',
    cause: async ({ watches, stream, key }) => {
      const watch = await watches.request(stream, { key, end: PREFIX }, 'the empty watch');
      if (typeof watch !== 'string') watch.cancel();
    },
  },
  {
    name: 'duplicate-id',
    what: 'a watch with a duplicate id',
    cause: async ({ watches, stream, key }) => {
      await watches.prepare(stream, { key, watchId: CHOSEN_ID }, 'the first watch with the id');
      // A store that ignores chosen ids, as the gRPC proxy does, creates an ordinary watch.
      await watches.request(stream, { key, watchId: CHOSEN_ID }, 'the second watch with the id');
    },
  },
  {
    name: 'bad-cancellation',
    what: 'an unknown watch was canceled, and another one twice',
    cause: async ({ watches, stream, key }) => {
      const request = { key, revision: Number.MAX_SAFE_INTEGER };
      const watch = await watches.prepare(stream, request, 'the watch that was canceled twice');
      stream.stream.cancel(UNKNOWN_ID);
      watch.cancel();
      watch.cancel();
      await watch.until('canceled');
    },
  },
];

function kindOf({ name, what }: WatchError): FindingKind {
  return {
    kind: `watch-after-${name}`,
    category: 'events',
    failureTitle: `Watches did not work after ${what}`,
    effect: 'Clients that watch again after the error, or share its stream, miss changes.',
  };
}

/**
 * Causes the error beside an older watch, watches the key again in several ways, and writes it.
 * Stores share state between the watches of a key, so the older watch may or may not share the key.
 */
async function tryError(
  stage: Stage,
  error: WatchError,
  { sharesKey, user = {}, root = {} }: TryOptions,
): Promise<Mismatch | undefined> {
  using watches = new Watches(stage);
  const writer = new ObjectWriter(stage, root);
  const key = `${PREFIX}${error.name}/${sharesKey ? 'shared' : 'alone'}`;
  const olderKey = sharesKey ? key : `${PREFIX}older/${error.name}`;
  const first = watches.stream(user);
  await watches.prepare(first, { key: olderKey }, 'an older watch on the stream');
  const stream = (await error.cause({ watches, stream: first, key })) ?? first;
  const { revision } = await stage.done(stage.client.range({ key }, root));
  const next = { key, revision: revision + 1 };
  await watches.open(stream, next, 'a new watch from the next revision');
  await watches.open(stream, { key }, 'a new watch');
  await watches.open(watches.stream(root), next, 'a watch on a new stream');
  const past = await writer.write(key, 'a');
  await watches.open(stream, { key, revision: past }, 'a new watch from a past revision');
  await writer.write(key, 'b');
  await writer.write(olderKey, 'c');
  await writer.write(key);
  return await watches.check(writer.changes);
}

interface TryOptions {
  readonly sharesKey: boolean;
  /** The credentials of the stream that has the error, and those of all other requests. */
  readonly user?: StreamOptions;
  readonly root?: { readonly token?: string };
}

const common = {
  category: 'events',
  trigger: 'client',
  clusterOptions: { memberCount: 1, cheapHashes: true },
  seconds: 3,
} as const;

export const watchesAfterErrors: Situation = {
  ...common,
  name: 'watches-after-errors',
  promise: 'After a watch is compacted, canceled or rejected, its key and its stream still work',
  failureTitle: 'Watches did not work after another watch had failed',
  isSentByKubernetes: true,
  needs: ['compaction', 'ownStore'],
  tags: ['kubernetes'],
  run: async (stage, { profile }) => {
    const writer = new ObjectWriter(stage);
    let revision = 0;
    for (const value of ['a', 'b', 'c']) revision = await writer.write(`${PREFIX}old`, value);
    await stage.done(stage.client.compact({ revision, physical: true }));
    // Some stores, such as kine, always keep their newest revisions.
    const isCompacted = (await ignoredCompaction(stage, revision)) === undefined;
    const errors = [
      ...(isCompacted ? [compacted] : []),
      ...kubernetesErrors,
      ...(profile === 'etcd' ? otherErrors : []),
    ];
    const results = errors.map(async (error) => {
      const tries = [false, true].map((sharesKey) => tryError(stage, error, { sharesKey }));
      const [alone, shared] = await Promise.all(tries);
      return caseFailure(kindOf(error), alone ?? shared);
    });
    return verdictOfCases(await Promise.all(results), { errors: errors.length });
  },
};

const USER = 'watcher';

async function expectRejection({ watches, stream, key }: Attempt): Promise<void> {
  if (typeof (await watches.request(stream, { key }, 'the denied watch')) === 'string') return;
  throw new Undecided('the store did not deny the watch');
}

export const watchesAfterDenials: Situation = {
  ...common,
  name: 'watches-after-denials',
  promise: 'After a watch is denied, other watches go on, and it works once access is granted',
  failureTitle: 'Watches did not work after another watch had been denied',
  isSentByKubernetes: false,
  needs: ['ownStore'],
  tags: ['permissions'],
  run: async (stage) => {
    const store = new GuardedStore(stage);
    const allow = (key: string) => store.grant(USER, { key, end: prefixEnd(key), access: 'read' });
    const login = async (name: string) => ({
      token: await stage.login({ name, password: PASSWORD }),
    });
    await store.begin();
    await store.addRole(USER, []);
    await allow(`${PREFIX}older/`);
    await allow(`${PREFIX}old-token/`);
    await store.addUser(USER, [USER]);
    const denied: WatchError = {
      name: 'denied',
      what: 'a watch was denied',
      cause: async (attempt) => {
        await expectRejection(attempt);
        await allow(attempt.key);
      },
    };
    const oldToken: WatchError = {
      name: 'old-token',
      what: 'a watch with a token that was no longer valid',
      cause: async ({ watches, stream, key }) => {
        const change = { name: USER, password: PASSWORD, hashedPassword: '' };
        const root = await login(ROOT_ROLE);
        await stage.done(stage.client.call(AuthService.userChangePassword, change, root));
        await watches.request(stream, { key }, 'the watch with the old token');
        // The API does not say whether the stream's older watches outlive its token.
        watches.ignore(stream);
        return watches.stream(await login(USER));
      },
    };
    const results = [];
    for (const error of [denied, oldToken]) {
      const options = { sharesKey: false, user: await login(USER), root: await login(ROOT_ROLE) };
      results.push(caseFailure(kindOf(error), await tryError(stage, error, options)));
    }
    return verdictOfCases(results, { errors: results.length });
  },
};
