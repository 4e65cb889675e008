/** Describes the nodes after a failure: their last errors, and where their goroutines wait. */

import { counted, shortened } from '../../base/helpers/words';
import type { GoCluster } from './cluster';

const FRAMES_MAX = 4;
const STACKS_MAX = 30;
const LINE_LENGTH_MAX = 200;
/** The standard library's frames only repeat what the state of the goroutine says. */
const STANDARD_FRAME = /^(?:runtime|syscall|internal|sync|os|io|bufio|encoding|time|context)\b/;
const FRAME = /^(?!created by )(\S+)\(.*\)\n +(\S+:\d+)/gm;

const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** Reduces each goroutine of Go's traceback to its state and its innermost frames. */
function stacksIn(traceback: string): readonly string[] {
  return traceback.split(/^goroutine \d+ /m).flatMap((text) => {
    const state = /^\[([^,\]]+)/.exec(text)?.[1];
    const frames = [...text.matchAll(FRAME)].filter(([, name]) => !STANDARD_FRAME.test(name!));
    const shown = frames
      .slice(0, FRAMES_MAX)
      .map(([, f, at]) => `${baseName(f!)} (${baseName(at!)})`);
    return state === undefined || shown.length === 0 ? [] : `[${state}] ${shown.join(' < ')}`;
  });
}

function goroutineLines({ nodes }: GoCluster): readonly string[] {
  const goroutines = nodes.flatMap(({ process, state }) =>
    stacksIn(process.endWithTraceback()).map((stack) => ({ stack, id: state.id })),
  );
  // A stack that differs between the nodes, or piles up on one, is the most likely to be the cause.
  const isEverywhere = (group: readonly { readonly id: number }[]): boolean =>
    group.length === nodes.length && new Set(group.map(({ id }) => id)).size === nodes.length;
  const groups = [...Map.groupBy(goroutines, ({ stack }) => stack)].sort(
    ([, a], [, b]) => Number(isEverywhere(a)) - Number(isEverywhere(b)),
  );
  const lines = groups.slice(0, STACKS_MAX).map(([stack, group]) => {
    const counts = [...Map.groupBy(group, ({ id }) => id)].map(
      ([id, { length }]) => `${length} on node ${id}`,
    );
    return `    ${counts.join(', ')}: ${stack}`;
  });
  if (groups.length > STACKS_MAX) lines.push(`    and ${groups.length - STACKS_MAX} other stacks`);
  return lines.length > 0 ? ['Goroutines:', ...lines] : [];
}

function errorLines({ members, processes, errors }: GoCluster): readonly string[] {
  const lines = members.flatMap(({ id, name }) => {
    const [sent, logged] = [errors[id], processes[id]!.lastLoggedError];
    return [
      ...(sent ? [`${name} sent ${counted(sent.count, 'error')}, the last: ${sent.latest}`] : []),
      ...(logged ? [`${name} logged: ${logged}`] : []),
    ];
  });
  return lines.length > 0
    ? ['Last errors:', ...lines.map((line) => `    ${shortened(line, LINE_LENGTH_MAX)}`)]
    : [];
}

/** Asking for the stacks ends the processes, so this must come last in a run. */
export function describeNodes(cluster: GoCluster, isStalled: boolean): readonly string[] {
  const lines = [...errorLines(cluster), ...(isStalled ? goroutineLines(cluster) : [])];
  return lines.length > 0 ? [...lines, ''] : [];
}
