import { programOutput, runProgram, runProgramSync } from './runProgram';

describe.each([
  ['runProgram', runProgram],
  ['runProgramSync', runProgramSync],
])('%s', (_, run) => {
  it('returns the exit code and both streams of a program that reads its input', async () => {
    const result = await run('sh', ['-c', 'cat; echo out; echo err >&2; exit 3']);
    expect(result).toEqual({ exit: 3, stdout: 'out\n', stderr: 'err\n' });
  });

  it('tells a missing program from one that fails', async () => {
    const missing = { exit: null, stdout: '', stderr: '', error: { code: 'ENOENT' } };
    expect(await run('/no/such/program', [])).toMatchObject(missing);
  });

  it('ends at the time limit although a descendant keeps the output open', async () => {
    const script = 'while echo .; do sleep 1; done & wait';
    const { exit, error } = await run('sh', ['-c', script], { limitMs: 50, killSignal: 'SIGKILL' });
    expect(exit).toBe('SIGKILL');
    expect(error?.message).toMatch(/timed ?out/i);
  });
});

it('programOutput throws with the error output of a program that fails', async () => {
  expect(await programOutput('echo', ['a'])).toBe('a\n');
  await expect(programOutput('sh', ['-c', 'echo why >&2; false'])).rejects.toThrow('\nwhy');
});
