/** Tests that an image's library packages are found under any Debian or Ubuntu release's names. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

const SCRIPT = join(__dirname, '../../../../.ci/librariesOf');

/** Formats packages as `apt-cache depends --recurse` prints them. */
function aptDependsOutput(packages: Readonly<Record<string, readonly string[]>>): string {
  const lines = Object.entries(packages).flatMap(([name, needs]) => [
    name,
    ...needs.map((need) => (need.startsWith('|') ? ` |Depends: ${need.slice(1)}` : `  ${need}`)),
  ]);
  return `${lines.join('\n')}\n`;
}

function librariesOf(aptOutput: string, ...programs: readonly string[]): readonly string[] {
  const { stdout, stderr } = spawnSync(SCRIPT, programs, { input: aptOutput, encoding: 'utf8' });
  expect(stderr).toBe('');
  return stdout.split('\n').filter((line) => line !== '');
}

describe('the script that lists the library packages for an image (.ci/librariesOf)', () => {
  const commonPackages = {
    debconf: ['PreDepends: perl-base'],
    'perl-base': ['PreDepends: libcrypt1'],
    libcrypt1: [],
    libtirpc3: ['Depends: libssl3'],
  };

  it('follows only library dependencies and lists each once', () => {
    const aptOutput = aptDependsOutput({
      iproute2: ['|debconf', 'Depends: <debconf-2.0>', 'Depends: libc6', 'Depends: libelf1'],
      libelf1: ['Depends: libc6', 'Depends: zlib1g'],
      zlib1g: ['Depends: libc6'],
      libc6: [],
      ...commonPackages,
    });
    expect(librariesOf(aptOutput, 'iproute2')).toEqual(['libc6', 'libelf1', 'zlib1g']);
  });

  it('uses whatever package names the current Debian or Ubuntu release has', () => {
    const aptOutput = aptDependsOutput({
      iproute2: ['Depends: libelf1t64', 'Depends: libtirpc3t64', 'Depends: libcap2-bin'],
      libelf1t64: ['Depends: libc6', 'Depends: zlib1g', 'Depends: libzstd1'],
      libtirpc3t64: ['Depends: libssl3t64'],
      ...commonPackages,
    });
    const expected = ['libelf1t64', 'libc6', 'zlib1g', 'libzstd1'];
    expect(librariesOf(aptOutput, 'iproute2')).toEqual(expected);
  });

  it('finds nothing for a package that apt does not know', () => {
    expect(librariesOf('', 'iproute2')).toEqual([]);
  });
});
