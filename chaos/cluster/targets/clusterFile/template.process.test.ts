/** Runs expanded scripts in a real shell, to show that a placeholder arrives as literal text. */
import { execFileSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import fc from 'fast-check';
import { expandScript } from './template';

function outputOf(script: string): string {
  return execFileSync('/bin/sh', ['-c', script], { encoding: 'utf8', cwd: tmpdir() });
}

const pieces = [' ', "'", '"', '\\', '$HOME', '`echo a`', '$(echo b)', '*', '#', ')', '\n', '$&'];
const paths = fc
  .array(fc.constantFrom(...pieces, 'é'))
  .map((parts) => `/my ${parts.join('')}/runs`);

test.each([
  'printf "<%s>\\n" {data}',
  "printf '<%s>\\n' '{data}'",
  'printf "%s\\n" "<{data}>"',
  'a={data}; printf "<%s>\\n" "$a"',
  "# it's in {data}\nprintf '<%s>\\n' {data}",
  'printf "<%s>\\n" "$(printf %s {data})"',
  'a=`printf %s {data}`; printf "<%s>\\n" "$a"',
  'cat <<END\n<{data}>\nEND',
  "cat <<'END'\n<{data}>\nEND",
  "cat >/dev/null <<-END # it's\n\tit's {data}\n\tEND\nprintf '<%s>\\n' {data}",
  `sh -c 'printf "<%s>\\n" {data}'`,
  `sh -ec 'printf "<%s>\\n" "{data}"'`,
  `sh -c "printf '<%s>\\n' '{data}'"`,
  `sh -c 'printf "<%s>\\n" "$0"' {data}`,
])('a path arrives unchanged through the script %j', (script) => {
  fc.assert(
    fc.property(paths, (data) => {
      expect(outputOf(expandScript(script, { data }))).toBe(`<${data}>\n`);
    }),
    { numRuns: 10 },
  );
});

test('a script without special characters in its values gets no quotes', () => {
  const variables = { data: '/runs/m1', port: 5 };
  expect(expandScript('store {data}/db :{port}', variables)).toBe('store /runs/m1/db :5');
});

test('the peer list is one word, in which the shell still expands variables', () => {
  const script = expandScript('HOST=h; printf "<%s>" {cluster}', {
    cluster: 'a b;${HOST}:1,$HOST',
  });
  expect(outputOf(script)).toBe('<a b;h:1,h>');
});
