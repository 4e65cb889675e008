import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { checkGoNode, type GoNodeOptions, type PropertyFailure } from '..';
import { checkMeasuredNode } from './checkGoNode';
import { measureNode } from './profile';
import { loadProgram } from './program';
import type { GoModule } from './runtime';
import { buildGo, describeWithGo, PRIMARY } from './testing/goTools';

describeWithGo('a Go node', (scratch) => {
  const wasm = join(scratch, 'node.wasm');
  let module: GoModule;
  beforeAll(async () => {
    module = await loadProgram(buildGo(PRIMARY, wasm));
  });
  const setupOf = (mode: string) => ({ module, count: 3, environment: [`MODE=${mode}`] });
  const check = async (mode: string, options?: GoNodeOptions): Promise<void> => {
    const node = { ...setupOf(mode), profile: measureNode(setupOf(mode)) };
    await checkMeasuredNode(node, { seed: 1, shrinks: false, diagram: false, ...options });
  };

  it.each([
    ['disk', true],
    ['memory', false],
  ])('passes if it forwards requests and keeps its data in %s', async (mode, crashes) => {
    let faults = {};
    await check(mode, { numRuns: 50, report: (reached) => (faults = reached.faults) });
    expect('crash' in faults).toBe(crashes);
  });

  it('is measured, however slow it is', () => {
    const { electionMs, accepts } = measureNode(setupOf('slow'));
    expect(Math.floor(electionMs / 10_000)).toBe(2);
    expect(accepts).toEqual([]);
  });

  it.each([
    ['no file sync', /^not linearizable/],
    ['no directory sync', /^not linearizable/],
    ['hang', /^no progress/],
    ['echo', /^endless exchange of messages: still \d+ "echo"/],
    ['storm', /^endless exchange of messages: over/],
    ['lag', /^a node never catches up: the applied indexes are still 1, 0, 0/],
    ['diverge', /^state machines differ at applied index 1/],
    ['two leaders', /^term 1 has two leaders/],
  ])('fails with the bug "%s"', async (mode, message) => {
    // One conflict triggers most of these bugs, and each further one would only add messages.
    const examples = [{ operations: [{ f: 'cas', argument: '1' }] }];
    await expect(check(mode, { examples })).rejects.toThrow(message);
  });

  it("shrinks a panic, and shows Go's stack and the node's log", async () => {
    const failure = await check('panic', { shrinks: true }).catch((error: unknown) => error);
    const { message, plan, story } = failure as PropertyFailure;
    expect(message).toMatch(/^node 0 exited with code 2: panic: conflict.*main\.go:\d+/s);
    expect(plan).toMatchObject({ operations: [{ f: 'cas' }], faults: [] });
    expect(story).toContain('node 0 | got cas ✓');
  });

  it.each([
    ['busy', /^node 0 is in a busy loop.*main\.misbehave/],
    ['print', /not a Maelstrom message.*\nstarting$/],
    ['service', /"lin-kv".*no Maelstrom service/],
    ['bad report', /must report a "role" with an integer "term"/],
    ['socket', /Sockets are not available/],
  ])('gets an explanation for the mistake "%s"', async (mode, message) => {
    await expect(check(mode)).rejects.toThrow(message);
  });

  it('sees only its own files and environment', async () => {
    await expect(check('look around')).rejects.toThrow('panic: [MODE=look around] [d tmp/]\n');
  });

  it('gets the same results from its files as a native program', async () => {
    const native = buildGo(PRIMARY, join(scratch, 'native'), {});
    const { stderr } = spawnSync(native, { cwd: scratch, env: { MODE: 'files' } });
    expect(String(stderr)).toContain('directory not empty');
    await expect(check('files')).rejects.toThrow(String(stderr));
  });

  it.each([
    ['cgo', 'cgo is not available, but is used by: example.com/testing/cgo'],
    ['mmap', 'mmap and file locks are not available'],
    ['go.mod', 'not a WebAssembly program'],
    ['missing', 'does not exist'],
  ])('cannot be loaded from "%s"', async (name, message) => {
    await expect(checkGoNode(join(PRIMARY, '..', name))).rejects.toThrow(message);
  });

  it('cannot be loaded if it needs another host', async () => {
    const other = join(scratch, 'other.wasm');
    writeFileSync(other, readFileSync(wasm, 'latin1').replace('gojs', 'wasi'), 'latin1');
    await expect(checkGoNode(other)).rejects.toThrow('different toolchain');
  });
});
