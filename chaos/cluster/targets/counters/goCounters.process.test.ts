/** Compares the counters in a running Go program with those that Go itself writes at its exit. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { GoCounters } from './goCounters';

const PROGRAM = `package main

import "os"

func unused() { println("never") }

func main() {
	if len(os.Args) > 1 {
		unused()
	}
	os.Stdout.WriteString("ready")
	os.Stdin.Read(make([]byte, 1))
}
`;

async function profilesOf(flag: string) {
  const cwd = mkdtempSync(join(tmpdir(), 'crucible-cover-'));
  const go = (words: string) => execFileSync('go', words.split(' '), { cwd, env: process.env });
  try {
    writeFileSync(join(cwd, 'go.mod'), 'module store.test\n');
    writeFileSync(join(cwd, 'main.go'), PROGRAM);
    go(`build -buildvcs=false -cover ${flag} -o store .`);
    const child = spawn(join(cwd, 'store'), { env: { GOCOVERDIR: cwd } });
    await once(child.stdout, 'data');
    const all: string[] = [];
    const reached = new GoCounters((blocks) => all.push(...blocks)).reachedIn(child.pid!);
    child.stdin.end();
    await once(child, 'exit');
    go('tool covdata textfmt -i . -o profile');
    return {
      ours: all.map((block) => `${block} ${Number(reached.includes(block))}`).sort(),
      theirs: readFileSync(join(cwd, 'profile'), 'utf8').trim().split('\n').slice(1).sort(),
    };
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

if (process.platform === 'linux' && spawnSync('go', ['version']).status === 0) {
  it.each(['-covermode=atomic', '-buildmode=pie'])(
    'the coverage with %s is that of Go',
    async (flag) => {
      const { ours, theirs } = await profilesOf(flag);
      expect(theirs).toHaveLength(4);
      expect(ours).toEqual(theirs);
    },
    900_000,
  );

  it('a stripped program has no coverage', async () => {
    expect((await profilesOf('-ldflags=-s')).ours).toEqual([]);
  }, 900_000);
} else it.todo('skipped: coverage needs Linux and Go');
