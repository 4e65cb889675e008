/** A fake build whose jobs finish instantly: a shell script imitates `crucible simulate`. */
import type { Builds } from '../builds';

/** Name of the fake invariant that fails in every fiftieth job, if jobs have five seeds each. */
export const FAKE_INVARIANT = 'planted';

/** Imitates `simulate --from N --seeds N ...`. A self-test (canary) job always finds its bug. */
const SCRIPT = `
seeds=$5 failed=
if [ "$0" = canary ] || [ $(($3 % 250)) = 1 ]; then
  failed="\\"$3\\""
  violation='{"invariant":"${FAKE_INVARIANT}","sentence":"-"}'
  echo "{\\"seed\\":\\"$3\\",\\"violation\\":$violation}"
fi
echo "{\\"summary\\":true,\\"seeds\\":$seeds,\\"simulatedMs\\":1000,\\"failed\\":[$failed]}"
`;

export const quickBuilds: Builds = {
  own: 'quick',
  all: ['quick'],
  canRun: () => true,
  programOf: ({ kind }) => ['/bin/sh', '-c', SCRIPT, kind],
  programIn: () => ['false'],
};
