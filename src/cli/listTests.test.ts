import { API_SERVER_TEST_NAME, scenarios, situations } from '../../chaos';
import { testNames } from '../../chaos/run/catalogue';
import { leftOutNotes } from '../../chaos/suites/harness/runSituations';
import { buildProgram } from './program';

async function outputOf(...words: string[]): Promise<string> {
  const write = jest.spyOn(process.stdout, 'write').mockReturnValue(true);
  try {
    await buildProgram(words).parseAsync(words, { from: 'user' });
    return write.mock.calls.map(([text]) => String(text)).join('');
  } finally {
    write.mockRestore();
  }
}

it.each(['verify', 'chaos'])('%s --list prints every test with what it checks', async (command) => {
  const text = (await outputOf(command, '--list')).replaceAll(/\s+/g, ' ');
  const missing = [...situations, ...scenarios].filter(
    ({ name, promise }) => !text.includes(` ${name} `) || !text.includes(promise),
  );
  expect(missing).toEqual([]);
});

it('every name that --only takes is described, except the one that needs --apiserver', async () => {
  const text = await outputOf('verify', '--list');
  const missing = testNames.filter(
    (name) => !new RegExp(`^  ${name}( .*)?\\n {6}\\S`, 'm').test(text),
  );
  expect(missing).toEqual([API_SERVER_TEST_NAME]);
});

it('only lease-checkpoints is missing from a default run', async () => {
  const list = JSON.parse(await outputOf('verify', '--list', '--json')) as {
    situations: { name: string; inDefaultRun: boolean }[];
  };
  const leftOut = list.situations.filter(({ inDefaultRun }) => !inDefaultRun);
  expect(leftOut.map(({ name }) => name)).toEqual(['lease-checkpoints']);
});

it('the notes of a run name the short tests that were left out, and how to run them', () => {
  const names = ['lease-checkpoints', 'stored-leases'];
  expect(leftOutNotes(situations.filter(({ name }) => names.includes(name)))).toEqual([
    expect.stringMatching(/^No time for 1 short test: stored-leases\. A run without --minutes/),
    expect.stringMatching(/Use --only lease-checkpoints\.$/),
  ]);
});
