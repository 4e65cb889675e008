/**
 * Searches for the crash state that leaves given files. It only proposes a state: the test lets the
 * undo log build it, and compares the result.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';

import {
  decide,
  isAtRisk,
  PAGE_BYTES,
  type Change,
  type DataChange,
  type Unit,
} from '../../../../../src/base/disk/changes';
import {
  changeOf,
  fileOf,
  lossOf,
  type CrashState,
  type Loss,
} from '../../../../../src/base/disk/crashState';
import { undoData } from '../../../../../src/base/disk/undoData';
import { pathOf, type OpenInode } from '../inodes';
import type { UndoLog } from '../undoLog';

type Files = ReadonlyMap<string, Buffer | undefined>;
type Units = readonly Unit<OpenInode>[];
const MODEL = 'journal';
const FILE_BYTES_MAX = 64 * PAGE_BYTES;

/** Returns the inode at each path, after the lost changes of names are undone. */
function inodesAfter(log: UndoLog, root: OpenInode, units: Units): Map<string, OpenInode> {
  const entries = new Map<OpenInode, Map<string, OpenInode | undefined>>();
  const entriesOf = (parent: OpenInode) => {
    const read = (name: string) => [name, log['inodes'].at(pathOf(parent, name), false)] as const;
    if (!entries.has(parent))
      entries.set(parent, new Map(fs.readdirSync(pathOf(parent)).map(read)));
    return entries.get(parent)!;
  };
  for (const { change, isLost } of units.toReversed())
    for (const { parent, name, before } of isLost && change.type === 'name' ? change.edits : [])
      entriesOf(parent).set(name, before);
  const list = (directory: OpenInode, path: string): (readonly [string, OpenInode])[] =>
    [...entriesOf(directory)].flatMap(([name, inode]) => {
      if (inode === undefined) return [];
      return [[join(path, name), inode] as const, ...(inode.isDirectory ? list(inode, name) : [])];
    });
  return new Map(list(root, ''));
}

/** Returns a file after a crash, padded with zeros, and its length. */
function bytesAfter(inode: OpenInode, units: Units) {
  const bytes = Buffer.alloc(FILE_BYTES_MAX);
  let size = fs.readSync(inode.descriptor, bytes, 0, bytes.length, 0);
  const truncate = (to: number) => void bytes.fill(0, (size = to));
  const own = units
    .filter(({ change }) => change.type !== 'name' && change.inode === inode)
    .toReversed();
  undoData({ size, write: (part, offset) => bytes.set(part, offset), truncate }, own);
  return { bytes, size };
}

export function findState(log: UndoLog, data: string, files: Files): CrashState {
  const changes = [...log['changes'].all];
  const atRisk = changes.filter((change) => isAtRisk(change, MODEL));
  const loss = (change: Change, part?: string) => {
    const { label } = change;
    const place = atRisk.filter((one) => one.label === label).indexOf(change as never) + 1;
    const isPart = part && changeOf(label) === 'append';
    return lossOf(isPart ? `${part}:${fileOf(label)}` : label, place, place);
  };
  const unitsOf = (losses: readonly Loss[]) => decide(changes, { model: MODEL, losses });

  /** Tries each length, and for each page each version, the oldest first. */
  function lossesFor(inode: OpenInode, target: Buffer, cut: readonly Loss[]) {
    const padded = Buffer.concat([target], FILE_BYTES_MAX);
    const writes = atRisk.filter((one) => one.type === 'write' && one.inode === inode);
    const appends = writes.filter(({ label }) => changeOf(label) === 'append');
    for (let kept = 0; kept <= appends.length; kept += 1) {
      const losses = [...cut, ...appends.slice(kept).map((one) => loss(one, 'length'))];
      const byPage = Map.groupBy(writes, (one) => (one as DataChange).pages[0]![0]);
      for (const [at, versions] of byPage) {
        const page = (bytes: Buffer) => bytes.subarray(at, at + PAGE_BYTES);
        const fits = (one: Loss) =>
          page(bytesAfter(inode, unitsOf([...losses, one])).bytes).equals(page(padded));
        losses.push(
          ...versions
            .map((one) => loss(one, 'zeros'))
            .filter(fits)
            .slice(0, 1),
        );
      }
      const { bytes, size } = bytesAfter(inode, unitsOf(losses));
      if (size === target.length && bytes.equals(padded)) return losses;
    }
    return undefined;
  }

  const root = log['inodes'].at(data, true)!;
  const cuts = [...atRisk.filter(({ type }) => type !== 'write').map((one) => [loss(one)]), []];
  for (const cut of cuts) {
    const inodes = inodesAfter(log, root, unitsOf(cut));
    if ([...inodes.keys()].sort().join() !== [...files.keys()].join()) continue;
    const parts = [...inodes].map(([path, inode]) => {
      const target = files.get(path);
      return target ? !inode.isDirectory && lossesFor(inode, target, cut) : cut;
    });
    // The files that this search has opened are no change from outside.
    log.onExit();
    if (parts.every(Boolean))
      return { model: MODEL, losses: [...cut, ...(parts.flat() as never[])] };
  }
  return { model: MODEL, losses: [] };
}
