import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beyondSample, sampled } from '../../../properties/setup/sample';
import { checkGoNode, type GoNodeOptions, type PropertyFailure } from '..';
import { propertyFailureOf } from '../testing';
import { caveatsOf, checkMeasuredNode, decisionsOf } from './checkGoNode';
import { checksOf } from './checks';
import { measureNode } from './profile';
import { loadProgram } from './program';
import type { GoProgram } from './runtime';
import { buildGo, describeWithGo, PRIMARY } from './testing/goTools';
import type { MeasuredNode } from './drawnNodes';

jest.setTimeout(600_000);

describeWithGo('a Go node', (scratch) => {
  const wasm = join(scratch, 'node.wasm');
  let program: GoProgram;
  beforeAll(async () => {
    program = await loadProgram(buildGo(PRIMARY, wasm));
  });
  /** The node has no replication, so most tests turn the failover check off. */
  const measure = async (mode: string, options: GoNodeOptions = {}): Promise<MeasuredNode> => {
    const { disk = 'journal' } = options;
    const count = typeof options.count === 'number' ? options.count : 3;
    const checks = checksOf({ failover: false, ...options.checks });
    const setup = { program, count, environment: [`MODE=${mode}`], checks, disk };
    return { ...setup, profile: await measureNode(setup) };
  };
  const check = async (mode: string, options?: GoNodeOptions) =>
    checkMeasuredNode(await measure(mode, options), {
      seed: 1,
      shrinks: false,
      diagram: false,
      ...options,
    });
  const failureOf = (mode: string, options?: GoNodeOptions): Promise<PropertyFailure> =>
    propertyFailureOf(check(mode, options).then(() => undefined));
  /** One conflict triggers most of the bugs, and each further one would only add messages. */
  const examples = [{ operations: [{ f: 'cas', argument: '1' }] }];

  it.each([
    ['disk', true, 'Crashes are on: after a restart, the node reads /data.'],
    ['memory', false, 'Crashes are off'],
    ['memory and a debug log', false, 'Crashes are off'],
  ])('passes if it forwards requests and keeps its data in %s', async (mode, crashes, text) => {
    const node = await measure(mode);
    const reached = await checkMeasuredNode(node, { seed: 1, numRuns: 80 });
    expect('crash' in reached.faults).toBe(crashes);
    expect(decisionsOf(node, {}).join('\n')).toContain(text);
    expect(caveatsOf(reached)).toEqual([expect.stringContaining('No change of leader')]);
  });

  it('is crashed if the user says so', async () => {
    await expect(check('memory', { faults: { crash: true } })).rejects.toThrow(/^not linearizable/);
  });

  it('fails even a short run if it has no replication', async () => {
    const run = check('memory', { checks: { failover: true }, numRuns: 1 });
    await expect(run).rejects.toThrow(/^no failover: .* while only node 0 was cut off/);
    const pair = check('memory', { checks: { failover: true }, count: 2 });
    await expect(pair).rejects.toThrow('failover cannot be checked: it needs three nodes');
  });

  it('does not pass if a drawn cluster fails only while it is measured', async () => {
    const operations = ['write', 'read'].map((f) => ({ f, argument: '1' }));
    const checks = { progress: false };
    const run = (MODE: string) => {
      const drawn = { operations, cluster: { settings: { MODE } } };
      return check('memory', {
        checks,
        examples: [...Array.from({ length: 20 }, () => ({ operations })), drawn],
        numRuns: 21,
      });
    };
    await run('disk');
    await expect(run('never')).rejects.toThrow('failed while it was measured');
  });

  it('is measured, however slow it is', async () => {
    const { electionMs, accepts } = (await measure('slow')).profile;
    expect(Math.floor(electionMs / 10_000)).toBe(2);
    expect(accepts).toEqual([]);
  });

  it('loses its reported leader while it is measured, or else gets a warning', async () => {
    const guessed = await measure('busy follower');
    const reported = await measure('busy follower and roles');
    // Only the loss of n0 stops the writes.
    expect([guessed.profile.failsOver, reported.profile.failsOver]).toEqual([true, false]);
    expect(decisionsOf(guessed, {}).join()).toContain('the leader is guessed');
    expect(decisionsOf(reported, {}).join()).not.toContain('the leader is guessed');
    const { marks } = await checkMeasuredNode(reported, { seed: 1, numRuns: 1 });
    expect(marks['n0 leads']).toBeGreaterThan(0);
  });

  beyondSample(it)('elects a leader although all its timeouts are equal', async () => {
    expect((await check('equal timeouts', { numRuns: 40 })).runs).toBe(40);
  });

  it('fails if it never serves, with its errors in the headline and a folded trace', async () => {
    const { message, story, foldedStory } = await failureOf('never');
    expect(message).toMatch(/^no progress: .* without any fault.*\d+ rejections.*\(no leader\)\n/);
    expect(message).toMatch(/node 2 sent \d+ errors, the last: error 11 \(no leader\)/);
    expect(message).not.toMatch(/socket/i);
    expect(foldedStory).toMatch(/\d{3} x 1 to client: error {"code":11,"text":"no leader"}/);
    expect(foldedStory.length).toBeLessThan(story.length / 10);
  });

  it('shows where its goroutines wait when it stalls', async () => {
    const { message } = await failureOf('hang', { examples });
    expect(message).toMatch(/^no progress/);
    expect(message).toMatch(
      /1 on node 0: \[select \(no cases\)\] main\.afterConflict \(main\.go:\d+\)/,
    );
    expect(message).toMatch(/1 on node 1, 1 on node 2: \[chan receive\] main\.main/);
  });

  beyondSample(it)('has a race that only a stalled goroutine exposes', async () => {
    const mode = 'memory, applied later';
    await check(mode, { numRuns: 80, faults: { stall: false } });
    const { message, story } = await failureOf(mode);
    expect(message).toMatch(/^not linearizable/);
    expect(story).toContain('FAULT a goroutine of node 0 is stalled');
  });

  beyondSample(it)('may rely on the order of the journal, but not under POSIX', async () => {
    const mode = 'no directory sync, but another';
    await check(mode, { numRuns: 80 });
    await expect(check(mode, { disk: 'posix' })).rejects.toThrow(/^not linearizable/);
  });

  sampled(1).each([
    ['panic', 'exits'],
    ['hang', 'progress'],
    ['echo', 'quiescence'],
    ['lag', 'convergence'],
    ['diverge', 'invariants'],
  ])('hides the bug "%s" without the check "%s"', async (mode, name) => {
    const operations = [
      { f: 'write', argument: '1' },
      { f: 'cas', argument: '2', held: [1] },
    ];
    const options = { examples: [{ operations }], numRuns: 1 };
    await failureOf(mode, options);
    const checks = { [name]: false, ...(mode === 'diverge' && { convergence: false }) };
    expect((await check(mode, { ...options, checks })).runs).toBe(1);
  });

  sampled(1).each([
    ['no file sync', /^not linearizable/],
    ['no directory sync', /^not linearizable/],
    ['in place', /^not linearizable.*lost: .*append data/s],
    ['msg_id alone', /^wrong response: node 0 responded to .*msg_id alone/],
    [
      'wrong client',
      /^wrong response: node 0 sent "\w+" to c1 in reply to \d+, which c1 has never/,
    ],
    ['echo', /^endless exchange of messages: still \d+ "echo"/],
    ['storm', /^endless exchange of messages: over/],
    ['lag', /^a node never catches up: the applied indexes are still 1, 0, 0/],
    ['diverge', /^state machines differ at applied index 1/],
    ['two leaders', /^term 1 has two leaders/],
    ['false promise', /^node \d has forgotten its vote for node 1 in term 1/],
  ])('fails with the bug "%s"', async (mode, message) => {
    await expect(check(mode, { examples })).rejects.toThrow(message);
  });

  it("shrinks a panic, and shows Go's stack and the node's log", async () => {
    const { message, plan, story } = await failureOf('panic', { shrinks: true });
    expect(message).toMatch(/^node 0 exited with code 2: panic: conflict.*main\.go:\d+/s);
    expect(plan).toMatchObject({ operations: [{ f: 'cas' }], faults: [] });
    expect(story).toContain('node 0 | got cas ✓');
  });

  sampled(2).each([
    ['busy', /^node \d is in a busy loop.*main\.misbehave/],
    ['flood', /is in a busy loop: it made \d+ system calls without waiting, and printed "xxx/],
    ['deaf', /"init_ok": it does not read its standard input$/],
    ['print', /not a Maelstrom message.*\nstarting$/],
    ['service', /"lin-kv".*no Maelstrom service/],
    ['bad report', /must report a "role" with an integer "term"/],
    ['bad vote', /must report a "vote" of n0, n1, n2 or ""/],
    ['promise without a log', /must report its term and log before its first vote/],
    ['socket', /Sockets are not available/],
  ])('gets an explanation for the mistake "%s"', async (mode, message) => {
    await expect(check(mode)).rejects.toThrow(message);
  });

  it('sees only its own files and environment', async () => {
    await expect(check('look around')).rejects.toThrow(
      'panic: [MODE=look around GOTRACEBACK=all] [d tmp/]\n',
    );
  });

  beyondSample(it)('gets the same results from its files as a native program', async () => {
    const native = buildGo(PRIMARY, join(scratch, 'native'), {});
    const { stderr } = spawnSync(native, { cwd: scratch, env: { MODE: 'files' } });
    expect(String(stderr)).toContain('directory not empty');
    await expect(check('files')).rejects.toThrow(String(stderr).trim());
  });

  it.each([
    ['cgo', 'cgo is not available, but is used by: example.com/testing/cgo'],
    ['mmap', 'mmap and file locks are not available'],
    ['dependent', 'example.com/dependent imports example.com/store imports example.com/store/disk'],
    ['dependent', 'go mod edit -replace example.com/store='],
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
