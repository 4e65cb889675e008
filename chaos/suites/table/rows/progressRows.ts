/** Rows of the progress notifications by which an idle watch learns the revision of the store. */
import { PROGRESS } from '../../../cluster/targets/flaws';
import { pause, pollUntil } from '../../../time/wait';
import { assertThat, Untestable } from '../assertions';
import type { RowDefinition, RowDefinitions } from '../rowDefinition';
import type { RowContext } from '../rowContext';
import { QUIET_MS, watching, type Watcher } from '../watcher';

const REQUESTS_MAX = 15;
/** kubeadm, k3s and kine choose this interval. etcd's default is ten minutes. */
const USUAL_INTERVAL_MS = 5_000;
/** The interval with the last event needs no notification, and etcd adds a tenth to each. */
const INTERVALS_MAX = 2.2;

/** Watches a folder, as the watch cache of Kubernetes does. */
async function watchFolder(ctx: RowContext, watcher: Watcher, progressNotify: boolean) {
  await watcher.createAfter(await ctx.write('a=1'), 'watched/', { prevKv: false, progressNotify });
}

function hasProgressed({ responses }: Watcher, revision: number): boolean {
  return responses.some(
    ({ created, events, header }) =>
      !created && events.length === 0 && (header?.revision ?? 0) >= revision,
  );
}

export const progressOnRequest: Omit<RowDefinition, 'source'> = {
  tests: [PROGRESS],
  fields: ['watch-progress'],
  run: watching(async (ctx, watcher) => {
    await ctx.requireProgress();
    await watchFolder(ctx, watcher, ctx.isKubernetes);
    await ctx.write('watched/a=1');
    await watcher.complete();
    const revision = await ctx.write('unwatched=1');
    // A store may ignore a request while the watch is behind, so Kubernetes repeats it too.
    for (let count = 0; count < REQUESTS_MAX && !hasProgressed(watcher, revision); count++) {
      watcher.requestProgress();
      await pause(QUIET_MS);
    }
    const what = 'a progress notification with the latest revision';
    await watcher.until(what, () => hasProgressed(watcher, revision));
    await ctx.write('watched/a=2');
  }),
};

export const periodicRows: RowDefinitions = {
  'progress at intervals': {
    source: 'WatchCreateRequest.progress_notify',
    tests: ['watch with progressNotify'],
    fields: ['watch-progress'],
    isSlow: true,
    run: watching(async (ctx, watcher) => {
      const { progressMs: setMs = Infinity } = ctx.settings;
      const progressMs = setMs <= 2 * USUAL_INTERVAL_MS ? setMs : undefined;
      await watchFolder(ctx, watcher, true);
      const revision = await ctx.write('unwatched=1');
      const limitMs = (progressMs ? INTERVALS_MAX * progressMs : 0) + 1.5 * USUAL_INTERVAL_MS;
      const hasCome = await pollUntil(() => hasProgressed(watcher, revision), { limitMs });
      if (!hasCome && progressMs === undefined)
        throw new Untestable('none came, but no short --watch-progress-notify-interval is set');
      assertThat(
        hasCome,
        `no notification has the latest revision; one is due each ${progressMs} ms`,
      );
    }),
  },
};
