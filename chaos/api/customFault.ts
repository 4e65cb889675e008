/** User-defined faults. Only `name` and `inject` are required. */
import { defineFault as fromParts, type Aim, type Fault } from '../faults/fault';
import { healEverything } from '../faults/healing';
import { capabilities, type Capability, type RunningCluster } from '../target';
import { checkOptions } from '../checkOptions';
import { tryReadFile } from '../targets/systemFiles';
import { noteFault } from './substance';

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

/** The faults whose last injection had no `hasStruck`, and gave no sign of an effect. */
export const idleFaults = new WeakSet<Fault>();

/** Returns the number of writes that this thread has made; undefined if that is unknown. */
function writeCount(): string | undefined {
  return /syscw: (\d+)/.exec(tryReadFile('/proc/thread-self/io') ?? '')?.[1];
}

/** Runs `inject`, and returns whether it used the cluster, wrote or waited for anything. */
async function showsEffect(cluster: RunningCluster, inject: (cluster: RunningCluster) => unknown) {
  let hasActed = false;
  const get = (_: unknown, name: PropertyKey): unknown => {
    hasActed ||= name !== 'members';
    const value: unknown = Reflect.get(cluster, name);
    return typeof value === 'function' ? value.bind(cluster) : value;
  };
  // An `inject` that waits for anything outside this process lets the event loop turn.
  const immediate = setImmediate(() => (hasActed = true));
  const before = writeCount();
  await inject(new Proxy<RunningCluster>(cluster, { get }));
  clearImmediate(immediate);
  return hasActed || before === undefined || writeCount() !== before;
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
  const fault: Fault = fromParts({
    name,
    needs,
    aim,
    colour: '#6b7280',
    inject: async (cluster, members) => {
      const hasEffect = await showsEffect(cluster, (own) => inject(own, members as Struck));
      idleFaults[hasEffect || hasStruck ? 'delete' : 'add'](fault);
    },
    hasStruck: async (cluster, members) =>
      !hasStruck || Boolean(await hasStruck(cluster, members as Struck)),
    heal: heal
      ? async (cluster, members) => void (await heal(cluster, members as Struck))
      : healEverything,
  });
  return noteFault(fault);
}
