/**
 * A member's dedicated disk: an ext4 image that is loop-mounted at its data directory.
 *
 * It gives unmodified programs real disk faults: it can fill up, hang (fsfreeze), fail every
 * access, and lose power. A power failure shuts the file system down without flushing its journal
 * (EXT4_IOC_SHUTDOWN), so only synced data survives; killing a process cannot test that, because
 * the page cache survives. With `lies`, an overlay ignores every sync, like a write cache that is
 * never flushed, so acknowledged writes must get lost. Needs root.
 */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, rename, rm, statfs, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { programOutput } from '../../../../src/base/runtime/runProgram';
import { MachineLimit, type MemberDisk } from '../target';
import { waitUntil } from '../../../time/wait';
import { tryLaunch } from './launcher';
import type { MemberProcess } from './memberProcess';
import { forgetMount, rememberMount } from './processRegistry';
import { tryReadFile } from '../../../../src/base/runtime/systemFiles';

/** Runs a program to its end, and returns its output. @throws with that output if it fails. */
async function run(command: string, argv: readonly string[]): Promise<string> {
  const child = tryLaunch({ command, argv, cwd: process.cwd(), env: process.env });
  if (child === undefined) return programOutput(command, argv);
  await once(child, 'exit');
  if (child.exitCode === 0) return child.output!;
  throw new Error(`Command failed: ${[command, ...argv].join(' ')}\n${child.output}`);
}

export interface LoopDiskOptions {
  /** Directory for the image and the mount points. */
  readonly directory: string;
  /** Size of the disk. Default 384 MiB, since etcd alone preallocates two 64 MB WAL files. */
  readonly sizeBytes?: number | undefined;
  /** Whether the disk ignores fsync. Default false. */
  readonly lies?: boolean;
  /** Returns the member that uses the disk. */
  readonly member: () => MemberProcess;
}

const SIZE_BYTES_DEFAULT = 384 * 2 ** 20;
const CAP_SYS_ADMIN = 1n << 21n;
const SHUTDOWN_WITHOUT_FLUSH =
  'open(my $d, "<", $ARGV[0]) or die $!; my $f = pack("I", 2); ' +
  'ioctl($d, 0x8004587d, $f) or die $!';

/** Returns why loop disks are unavailable on this machine; undefined if they work. */
export function loopDiskSkipReason(): string | undefined {
  if (process.platform !== 'linux') return `needs Linux, this is ${process.platform}`;
  if (process.getuid?.() !== 0) return 'mounting a disk needs root';
  // Root in a container usually has neither CAP_SYS_ADMIN nor loop devices, so check both.
  const effectiveCaps = /^CapEff:\s*(\w+)/m.exec(tryReadFile('/proc/self/status') ?? '')?.[1];
  if (effectiveCaps !== undefined && (BigInt(`0x${effectiveCaps}`) & CAP_SYS_ADMIN) === 0n) {
    return 'mounting a disk needs CAP_SYS_ADMIN (in Docker: --privileged)';
  }
  if (!existsSync('/dev/loop-control')) return 'this system has no loop devices';
  return undefined;
}

export class LoopDisk implements MemberDisk {
  private readonly image: string;
  /** Mount point of the ext4 file system. */
  private readonly mountPoint: string;
  private readonly fillerFile: string;
  private isBroken = false;
  private wasFrozen = false;

  private constructor(private readonly options: LoopDiskOptions) {
    const { directory } = options;
    this.image = join(directory, 'disk.img');
    this.mountPoint = join(directory, 'disk');
    this.fillerFile = join(this.mountPoint, 'ballast');
  }

  /** The directory for the member's data. */
  get path(): string {
    return this.options.lies ? join(this.options.directory, 'lying') : join(this.mountPoint, 'top');
  }

  /** Creates and mounts the file system. @throws MachineLimit if not permitted. */
  static async create(options: LoopDiskOptions): Promise<LoopDisk> {
    const disk = new LoopDisk(options);
    try {
      await mkdir(options.directory, { recursive: true });
      await writeFile(disk.image, '');
      await truncate(disk.image, options.sizeBytes ?? SIZE_BYTES_DEFAULT);
      await run('mkfs.ext4', ['-q', '-F', '-m', '0', disk.image]);
      await disk.mount();
      // Sync the new directories, so that they survive the first power failure.
      await run('sync', ['-f', disk.mountPoint]);
      return disk;
    } catch (cause) {
      await disk.remove();
      const message = `no disk can be mounted here: ${(cause as Error).message}`;
      throw new MachineLimit(message, { cause });
    }
  }

  async fill(): Promise<void> {
    // Retry with a growing margin: the member keeps writing and the filler file needs metadata
    // blocks, so the free space measured a moment ago may no longer be available.
    for (let blocksLeft = 0; ; blocksLeft += 64) {
      const { bavail, bsize } = await statfs(this.mountPoint);
      const bytes = Math.max(1, (bavail - blocksLeft) * bsize);
      try {
        await run('fallocate', ['-l', String(bytes), this.fillerFile]);
        return;
      } catch (error) {
        // A failed fallocate keeps the blocks that it already allocated.
        await this.release();
        if (blocksLeft >= 512) throw error;
      }
    }
  }

  async release(): Promise<void> {
    await rm(this.fillerFile, { force: true });
  }

  async freeze(): Promise<void> {
    this.wasFrozen = true;
    await run('fsfreeze', ['--freeze', this.mountPoint]);
  }

  async thaw(): Promise<void> {
    if (!this.wasFrozen) return;
    // An error means that the file system is not frozen, which is the goal.
    await run('fsfreeze', ['--unfreeze', this.mountPoint]).catch(() => undefined);
  }

  /**
   * Makes every access fail. The member is first paused until its syncs have finished, since a sync
   * during the shutdown may report success for lost data (Linux 6.18), unlike on a real disk.
   */
  async fail(): Promise<void> {
    const member = this.options.member();
    member.allowExit();
    if (member.state === 'running') await member.pause();
    try {
      await member.untilIdle();
      await this.shutDown();
    } finally {
      if (member.state === 'paused') await member.resume();
    }
  }

  async cutPower(): Promise<void> {
    const member = this.options.member();
    member.allowExit();
    // Pause first, so that nothing is acknowledged between the disk's shutdown and the kill.
    if (member.state === 'running') await member.pause();
    await this.shutDown();
    await this.replug();
  }

  async replug(): Promise<void> {
    await this.options.member().killUnlessDown();
    await this.thaw();
    if (!this.isBroken) return;
    await this.unmount();
    await this.leaveLoopDevice();
    await this.mount();
    this.isBroken = false;
  }

  /** Unmounts and deletes the disk. The member must have exited. */
  async remove(): Promise<void> {
    await this.thaw();
    await this.unmount();
    await rm(this.image, { force: true });
  }

  /**
   * Copies the image, so that it gets a fresh loop device. Another mount namespace, such as a
   * starting container's, can keep the broken file system alive, and a remount would reattach it.
   */
  private async leaveLoopDevice(): Promise<void> {
    const devices = await run('losetup', ['--associated', this.image]);
    if (devices === '') return;
    const copy = `${this.image}.new`;
    await run('cp', ['--sparse=always', this.image, copy]);
    await rename(copy, this.image);
  }

  private async shutDown(): Promise<void> {
    this.isBroken = true;
    await run('perl', ['-e', SHUTDOWN_WITHOUT_FLUSH, this.mountPoint]);
  }

  private async mount(): Promise<void> {
    const { lies } = this.options;
    await mkdir(this.mountPoint, { recursive: true });
    rememberMount(this.mountPoint);
    await run('mount', ['-o', 'loop', this.image, this.mountPoint]);
    if (!lies) {
      await mkdir(this.path, { recursive: true });
      return;
    }
    const [lower, upper, work] = ['lower', 'upper', 'work'].map((name) =>
      join(this.mountPoint, name),
    );
    // A volatile overlay rejects a work directory that was not cleanly unmounted.
    await rm(work!, { recursive: true, force: true });
    for (const directory of [lower!, upper!, work!, this.path]) {
      await mkdir(directory, { recursive: true });
    }
    rememberMount(this.path);
    const mountOptions = `volatile,lowerdir=${lower},upperdir=${upper},workdir=${work}`;
    await run('mount', ['-t', 'overlay', 'overlay', '-o', mountOptions, this.path]);
  }

  private async unmount(): Promise<void> {
    const mounts = this.options.lies ? [this.path, this.mountPoint] : [this.mountPoint];
    for (const mount of mounts) {
      const what = `${mount} to be unmounted`;
      await waitUntil(what, 10_000, () => tryUnmount(mount), { intervalMs: 20 });
      forgetMount(mount);
    }
  }
}

/** Tries to unmount, and returns true once nothing is mounted there. */
async function tryUnmount(mount: string): Promise<boolean> {
  try {
    await run('umount', [mount]);
    return true;
  } catch (error) {
    // Other errors are retried: a killed process may close its last descriptor a moment later.
    return /not mounted|no mount point|not found/.test((error as Error).message);
  }
}
