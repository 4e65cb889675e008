/** Rows of the progress notifications by which an idle watch learns the revision of the store. */
import type { WatchInit } from '../../../../src/etcd/client';
import { PROGRESS } from '../../../cluster/targets/flaws';
import { pause, pollUntil } from '../../../time/wait';
import { assertThat, Untestable } from '../assertions';
import type { RowDefinition, RowDefinitions } from '../rowDefinition';
import type { RowContext } from '../rowContext';
import { QUIET_MS, watching, type Watcher } from '../watcher';

const REQUESTS_MAX = 30;
/** Kubernetes' watch gets periodic progress too, but at the usual interval never this much. */
const KUBERNETES_RESPONSES = 5;
/** kubeadm, k3s and kine choose this interval. etcd's default is ten minutes. */
const USUAL_INTERVAL_MS = 5_000;
/** The interval with the last event needs no notification, and etcd adds a tenth to each. */
const INTERVALS_MAX = 2.2;

/** Watches a folder, as the watch cache of Kubernetes does. */
async function watchFolder(ctx: RowContext, watcher: Watcher, init: Partial<WatchInit>) {
  await watcher.createAfter(await ctx.write('a=1'), 'watched/', init);
}

function progressCount({ responses }: Watcher, revision: number): number {
  return responses.filter(
    ({ created, events, header }) =>
      !created && events.length === 0 && (header?.revision ?? 0) >= revision,
  ).length;
}

export const progressOnRequest: Omit<RowDefinition, 'source'> = {
  tests: [PROGRESS],
  fields: ['watch-progress'],
  run: watching(async (ctx, watcher) => {
    await ctx.requireProgress();
    await watchFolder(ctx, watcher, { prevKv: false, progressNotify: ctx.isKubernetes });
    await ctx.write('watched/a=1');
    await watcher.complete();
    const revision = await ctx.write('unwatched=1');
    const needed = ctx.isKubernetes ? KUBERNETES_RESPONSES : 1;
    const hasProgressed = (): boolean => progressCount(watcher, revision) >= needed;
    // A store may ignore a request while the watch is behind, so Kubernetes repeats it too.
    for (let count = 0; count < REQUESTS_MAX && !hasProgressed(); count++) {
      watcher.requestProgress();
      await pause(QUIET_MS);
    }
    await watcher.until('the requested progress with the latest revision', hasProgressed);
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
      await watchFolder(ctx, watcher, { progressNotify: true });
      const revision = await ctx.write('unwatched=1');
      const limitMs = (progressMs ? INTERVALS_MAX * progressMs : 0) + 1.5 * USUAL_INTERVAL_MS;
      const hasCome = await pollUntil(() => progressCount(watcher, revision) > 0, { limitMs });
      if (!hasCome && progressMs === undefined)
        throw new Untestable('none came, but no short --watch-progress-notify-interval is set');
      assertThat(
        hasCome,
        `no notification has the latest revision; one is due each ${progressMs} ms`,
      );
    }),
  },
};
