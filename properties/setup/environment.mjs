/**
 * Jest's Node environment, without a cost that grows with each test file of a worker.
 *
 * Jest enables a new `AsyncLocalStorage` for each file, and never disables it. Before Node 24,
 * a promise copies the store of each enabled one, so after 100 files `await` is nine times slower.
 */
import { AsyncLocalStorage } from 'node:async_hooks';

import { TestEnvironment } from 'jest-environment-node';

const { value: run } = Object.getOwnPropertyDescriptor(AsyncLocalStorage.prototype, 'run');

export default class Environment extends TestEnvironment {
  #storages = new Set();

  async setup() {
    await super.setup();
    const storages = this.#storages;
    AsyncLocalStorage.prototype.run = function (...given) {
      storages.add(this);
      return run.apply(this, given);
    };
  }

  async teardown() {
    AsyncLocalStorage.prototype.run = run;
    for (const storage of this.#storages) storage.disable();
    await super.teardown();
  }
}
