/**
 * Jest's environment for pure tests. It fails a test file that starts a process or a server, so
 * that the tier in a file's name stays true however deep in a helper the call is made.
 */
import childProcess from 'node:child_process';
import { Server } from 'node:net';

import Environment from './environment.mjs';

/** All asynchronous functions that start a process call `ChildProcess.spawn`. */
const forbidden = [
  { owner: childProcess.ChildProcess.prototype, name: 'spawn' },
  { owner: childProcess, name: 'spawnSync' },
  { owner: childProcess, name: 'execSync' },
  { owner: childProcess, name: 'execFileSync' },
  { owner: Server.prototype, name: 'listen' },
].map(({ owner, name }) => ({ owner, name, original: owner[name] }));

export default class PureEnvironment extends Environment {
  #violation;

  async setup() {
    await super.setup();
    for (const { owner, name } of forbidden) {
      owner[name] = () => {
        this.#violation ??= new Error(
          `A pure test called ${name}(). Name the file *.process.test.ts (see CONTRIBUTING.md).`,
        );
        throw this.#violation;
      };
    }
  }

  async teardown() {
    // Node's modules are shared with the next test file of this worker, which may be of any tier.
    for (const { owner, name, original } of forbidden) owner[name] = original;
    await super.teardown();
    // The code under test may have caught the error.
    if (this.#violation !== undefined) throw this.#violation;
  }
}
