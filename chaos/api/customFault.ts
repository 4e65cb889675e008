/** User-defined faults. Only `name` and `inject` are required. */
import { defineFault as fromParts, type Aim, type Fault } from '../cluster/faults/fault';
import { healEverything } from '../cluster/faults/healing';
import { capabilities, type Capability, type RunningCluster } from '../cluster/targets/target';
import { checkOptions } from '../cluster/targets/checkOptions';
import { tryReadFile } from '../../src/base/runtime/systemFiles';
import { noteFault, noteIdleFault } from './vacuityCheck';

/** The members that a fault targets. There is always at least one. */
export type Struck = readonly [string, ...string[]];

export interface OwnFault {
  readonly name: string;
  /** Required capabilities. The test is skipped if the machine lacks one of them. Default none. */
  readonly needs?: readonly Capability[];
  /** Which members to target. Default `random`. */
  readonly aim?: Aim;
  readonly inject: (cluster: RunningCluster, members: Struck) => unknown;
  /** Whether the fault took effect; called before healing. `false` fails the test. Default true. */
  readonly hasStruck?: (cluster: RunningCluster, members: Struck) => boolean | Promise<boolean>;
  /** Undoes the fault. Default: restores links, disks, clocks and limits, and starts members. */
  readonly heal?: (cluster: RunningCluster, members: Struck) => unknown;
}

/** Returns the number of writes that this thread has made; undefined if that is unknown. */
function writeCount(): string | undefined {
  return /syscw: (\d+)/.exec(tryReadFile('/proc/thread-self/io') ?? '')?.[1];
}

/**
 * Runs `inject`, and returns whether it wrote or waited for anything. A call of the cluster may do
 * neither, so a function that takes the cluster is assumed to use it.
 */
async function showsEffect(
  inject: OwnFault['inject'],
  cluster: RunningCluster,
  members: Struck,
): Promise<boolean> {
  let hasWaited = false;
  // An `inject` that waits for anything outside this process lets the event loop turn.
  const immediate = setImmediate(() => (hasWaited = true));
  const before = writeCount();
  await inject(cluster, members);
  clearImmediate(immediate);
  return inject.length > 0 || hasWaited || before === undefined || writeCount() !== before;
}

/** Creates a custom fault from `{ name, inject, heal?, aim?, needs?, hasStruck? }`. */
export function makeFault({ aim = 'random', ...parts }: OwnFault): Fault {
  const aFunction = 'a function';
  const schema = {
    name: 'a string',
    needs: 'a list',
    inject: aFunction,
    hasStruck: aFunction,
    heal: aFunction,
  } as const;
  checkOptions('makeFault', parts, schema, ['name', 'inject']);
  const { name, needs = [], inject, hasStruck, heal } = parts;
  const unknownNeed = needs.find((need) => !Object.hasOwn(capabilities, need));
  if (unknownNeed !== undefined) {
    const names = Object.keys(capabilities).join(', ');
    throw new TypeError(`makeFault: unknown capability "${unknownNeed}"; valid ones: ${names}`);
  }
  const fault = fromParts({
    name,
    needs,
    aim,
    colour: '#6b7280',
    inject: async (cluster, members) => {
      const hasEffect = await showsEffect(inject, cluster, members as Struck);
      if (!hasEffect && !hasStruck) noteIdleFault(name);
    },
    hasStruck: async (cluster, members) =>
      !hasStruck || Boolean(await hasStruck(cluster, members as Struck)),
    heal: heal
      ? async (cluster, members) => void (await heal(cluster, members as Struck))
      : healEverything,
  });
  return noteFault(fault);
}
