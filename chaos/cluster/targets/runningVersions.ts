/** Tracks each member's version, and forbids downgrades once all are upgraded, as etcd does. */
import type { MemberVersions } from './target';
import type { VersionPair } from './processes/binaryVersions';
import type { MemberProcess } from './processes/memberProcess';

export class RunningVersions implements MemberVersions {
  private readonly versionsByMember: ReadonlyMap<string, string[]>;
  private isUpgraded = false;

  constructor(
    names: readonly string[],
    readonly older: string,
    readonly newer: string,
    private readonly onChoice: (name: string, version: string) => void,
  ) {
    this.versionsByMember = new Map(names.map((name) => [name, [older]]));
  }

  of(name: string): readonly string[] {
    return this.versionsByMember.get(name) ?? [];
  }

  choose(name: string, version: string): boolean {
    if (this.of(name).at(-1) === version) return true;
    if (version === this.older && this.isUpgraded) return false;
    this.versionsByMember.get(name)!.push(version);
    this.isUpgraded ||= this.areNewer([...this.versionsByMember.keys()]);
    this.onChoice(name, version);
    return true;
  }

  /** Registers a rejoining member, which gets the newer version if all others already have it. */
  join(name: string): void {
    const others = [...this.versionsByMember.keys()].filter((other) => other !== name);
    this.isUpgraded ||= others.length > 0 && this.areNewer(others);
    if (this.isUpgraded) this.choose(name, this.newer);
  }

  private areNewer(names: readonly string[]): boolean {
    return names.every((name) => this.of(name).at(-1) === this.newer);
  }
}

/** Returns versions whose choice sets the binary of a member's next start. */
export function versionsOfUnits(units: readonly MemberProcess[], binaries: VersionPair) {
  const { older, newer } = binaries;
  const names = units.map(({ name }) => name);
  return new RunningVersions(names, older.version, newer.version, (name, version) => {
    units[names.indexOf(name)]!.command = (version === newer.version ? newer : older).command;
  });
}
