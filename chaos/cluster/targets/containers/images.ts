/** Finds or pulls images, and derives the command that runs a member in a third-party image. */
import { TargetError } from '../target';
import { WaitTimeout, withTimeout } from '../../../time/wait';
import { howToBuild, imageMissing } from './pod';
import { hasImage, type ContainerRuntime } from './runtime';

/** Image of the reference store, built from this repository's Dockerfile. */
export const REFERENCE_IMAGE = 'raft-crucible/reference';
/** Image of etcd, built from Debian's packages for machines without a registry. */
export const LOCAL_ETCD_IMAGE = 'raft-crucible/etcd';
/** Our image for the members' network pods: busybox with iptables. */
const OWN_POD_IMAGE = 'raft-crucible/pod';
/** Fallback pod image if ours has not been built. Without iptables, partitions use ARP. */
const PUBLIC_POD_IMAGE = 'busybox:1.36';

/** Time limit for pulling an image, enough for a large one over a slow connection. */
const PULL_LIMIT_MS = 600_000;

/**
 * The name under which the engine already has an image, in a form that Testcontainers leaves
 * unchanged. It applies TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX to every name without a registry,
 * so an image that was built or loaded locally needs Docker's implicit registry spelled out.
 */
async function localName(runtime: ContainerRuntime, image: string): Promise<string | undefined> {
  const mirroredName = runtime.library.ImageName.fromString(image).string;
  const isRenamed = !mirroredName.startsWith(image);
  if (await hasImage(runtime.engine, image)) return isRenamed ? `docker.io/${image}` : image;
  return isRenamed && (await hasImage(runtime.engine, mirroredName)) ? mirroredName : undefined;
}

/**
 * Pulls an image unless the engine has it, and returns the name to create containers with.
 * @throws TargetError `notFound`, with a hint, if the image is missing and cannot be pulled.
 */
export async function provideImage(runtime: ContainerRuntime, image: string): Promise<string> {
  const existingName = await localName(runtime, image);
  if (existingName !== undefined) return existingName;
  const name = runtime.library.ImageName.fromString(image);
  // Default reason, since Testcontainers drops errors that occur in the middle of a download.
  let reason = `the pull of ${name.string} ended without an image`;
  const pull = runtime.client.image.pull(name, { force: true, platform: undefined });
  await withTimeout(PULL_LIMIT_MS, 'the pull', pull).catch((error: unknown) => {
    if (error instanceof WaitTimeout) reason = 'pulling the image timed out';
    else reason = error instanceof Error ? error.message : String(error);
  });
  const pulledName = await localName(runtime, image);
  if (pulledName === undefined) throw imageMissing(image, reason);
  return pulledName;
}

/** Returns the image for network pods: the requested one, else ours if built, else busybox. */
export async function providePodImage(runtime: ContainerRuntime, image?: string): Promise<string> {
  if (image !== undefined) return provideImage(runtime, image);
  try {
    return (
      (await localName(runtime, OWN_POD_IMAGE)) ?? (await provideImage(runtime, PUBLIC_POD_IMAGE))
    );
  } catch (cause) {
    throw new TargetError(
      'notFound',
      `${OWN_POD_IMAGE} is missing and ${PUBLIC_POD_IMAGE} cannot be pulled: ` +
        `load ${PUBLIC_POD_IMAGE} into Docker, or ${howToBuild('pod')}`,
      { cause },
    );
  }
}

/**
 * Returns the arguments to put before the flags: the image's default command without its flags.
 * That is the program (`/usr/local/bin/etcd`) or, after an entry point, a subcommand (`serve`) or
 * nothing. An image with neither is expected to have etcd on its PATH.
 */
export function programOf(
  entrypoint: readonly string[] | string | null | undefined,
  command: readonly string[] | null | undefined,
): readonly string[] {
  const words = command ?? [];
  const firstFlag = words.findIndex((word) => word.startsWith('-'));
  const program = firstFlag < 0 ? words : words.slice(0, firstFlag);
  const hasEntrypoint = (entrypoint?.length ?? 0) > 0;
  return program.length === 0 && !hasEntrypoint ? ['etcd'] : program;
}

/** Applies `programOf` to an image that the engine already has. */
export async function programOfImage(
  runtime: ContainerRuntime,
  image: string,
): Promise<readonly string[]> {
  const { Config } = await runtime.engine.getImage(image).inspect();
  return programOf(Config.Entrypoint, Config.Cmd);
}

/** Returns the image's ETCD_* variables that duplicate a flag; etcd exits if it gets both. */
export async function shadowedVariables(
  runtime: ContainerRuntime,
  image: string,
  command: readonly string[],
): Promise<readonly string[]> {
  const { Config } = await runtime.engine.getImage(image).inspect();
  const flags = command.flatMap((word) => /^--([\w-]+)/.exec(word)?.[1] ?? []);
  const names = flags.map((flag) => `ETCD_${flag.toUpperCase().replaceAll('-', '_')}`);
  return names.filter((name) => Config.Env?.some((entry) => entry.startsWith(`${name}=`)));
}
