/** Capabilities of container clusters, and the reasons for missing ones. */
import type { PodTools } from './containers/podLinks';
import { unsupportedByCustomStore, type CustomStoreOptions } from './customStore';
import { rolesOf } from './memberSetup';
import {
  abilitiesOf,
  onThisMachine,
  testClusterAbilities,
  unsupportedAlone,
} from './processAbilities';
import type { Abilities, MissingReason } from './processAbilities';

const NO_DISK = 'containers share one disk; for disk faults, run the members as processes as root';

interface ContainerAbilityOptions extends CustomStoreOptions {
  readonly partitions?: boolean;
  readonly memberCount?: number;
}

/** Returns what a container cluster supports. Without probed `tools`, all are assumed to work. */
export function containerAbilities(
  { partitions = true, memberCount, ...store }: ContainerAbilityOptions,
  tools?: PodTools,
): Abilities {
  const noPermission = partitions ? undefined : 'the pods were not given NET_ADMIN';
  const reasonUnless = <Value>(value: Value | undefined, reason: string): MissingReason =>
    noPermission ?? (tools !== undefined && !value ? onThisMachine(reason) : undefined);
  const noNetem = reasonUnless(tools?.hasNetem, 'the kernel has no netem');
  const canDrop = tools?.hasNetem === true || tools?.cutter?.lose !== undefined;
  return abilitiesOf({
    kill: undefined,
    stop: undefined,
    pause: undefined,
    rejoin: undefined,
    cpu: undefined,
    ...testClusterAbilities,
    partition: reasonUnless(tools?.cutter, 'the pods have no tool that can cut links'),
    reset: 'there is no proxy between containers that could reset their connections',
    bandwidth: reasonUnless(tools?.canSlow, 'the kernel has no traffic classes (htb, u32)'),
    loss: reasonUnless(canDrop, 'the kernel has neither netem nor a filter that drops at random'),
    delay: noNetem,
    duplicate: noNetem,
    reorder: noNetem,
    disk: NO_DISK,
    power: NO_DISK,
    firstStart: 'the first start is repeated only for members that run as processes',
    slowDisk: NO_DISK,
    memory: "a container's memory limit cannot be below its usage; run members as processes",
    clock: "containers share the host's clock",
    files: 'the data files are inside the containers; run the members as processes',
    fileCalls: 'the gate on file system calls would have to be in the image; use processes',
    messages: 'there is no proxy between containers that could read their messages',
    ...unsupportedByCustomStore(store),
    ...unsupportedAlone(rolesOf(memberCount ?? 3, store.helpers).length),
  });
}
