import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';

import { pollUntil } from '../../../time/wait';
import { isDeniedByExit } from './heldCall';

const denial = (pid: unknown) =>
  Object.assign(new Error('denied'), { code: 'EACCES', path: `/proc/${String(pid)}/fd/3` });

if (process.platform === 'linux') {
  it('a denied file in /proc is expected only of a process that has exited', async () => {
    // The child ends only after its parent has become `sleep`, which never reaps it.
    const child = 'until grep -q sleep /proc/$$/comm; do :; done';
    const parent = spawn('sh', ['-c', `(${child}) & echo $!; exec sleep 600`]);
    try {
      const zombie = Number(String((await once(parent.stdout, 'data'))[0]));
      const hasExited = () => readFileSync(`/proc/${zombie}/status`, 'utf8').includes('zombie');
      await pollUntil(hasExited, { limitMs: 30_000 });
      expect(isDeniedByExit(denial(zombie))).toBe(true);
      expect(isDeniedByExit(denial(parent.pid))).toBe(false);
    } finally {
      parent.kill();
    }
  });
} else it.todo('skipped: it needs /proc');
