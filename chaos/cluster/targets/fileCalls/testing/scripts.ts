/** Runs Perl scripts that make exact system calls, behind a gate. */
import { dirname, join } from 'node:path';

import { waitUntil } from '../../../../time/wait';
import { MemberProcess } from '../../processes/memberProcess';
import type { FileGate } from '../fileGate';
import { systemCalls } from '../filter';

const numbers = Object.entries(systemCalls).map(
  ([name, call]) => `${name} => ${Reflect.get(call, process.arch) ?? -1}`,
);

/** `put` writes a page for each letter. `$a` and `$b` are descriptors of the two existing files. */
export const PERL_PRELUDE = `%n = (${numbers.join()});
  sub call { my ($name, @rest) = @_; syscall($n{$name}, @rest) }
  sub file { call('openat', -100, $_[0], 66 | $_[1], 0600) }
  sub put { my $s = $_[2] =~ s/./$& x 4096/ger;
    call('pwrite64', $_[0], $s, length $s, 4096 * $_[1]) }
  ($a, $b, $dir) = (file('a'), file('b'), call('openat', -100, '.', 0));`;

export async function runBehindGate(gate: FileGate, data: string, script: string): Promise<void> {
  const logFile = join(dirname(data), 'log');
  const program = { command: 'perl', argv: ['-e', script], workingDirectory: data };
  const options = { name: 'm1', environment: {}, marker: data, logFile, gate };
  const member = new MemberProcess({ ...options, ...program });
  await member.start();
  await waitUntil('the exit', 20_000, () => member.state === 'down', { intervalMs: 2 });
  expect(member.unexpectedExits).toMatchObject([{ exitCode: 0 }]);
}
