/**
 * Jest's Node environment, without three costs that have nothing to do with the tests. Jest has no
 * options for them, so this file wraps the functions of Node that Jest calls.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import vm from 'node:vm';

import { TestEnvironment } from 'jest-environment-node';

const { value: run } = Object.getOwnPropertyDescriptor(AsyncLocalStorage.prototype, 'run');
const { compileFunction, createContext } = vm;

const scripts = new Map();

/** Jest parses each module again for each test file. A script shares its bytecode between them. */
function compileOnce(source, parameters, { filename, parsingContext }) {
  const head = `(function (${parameters.join()}) {\n`;
  let known = scripts.get(filename);
  if (known?.source !== source || known.head !== head) {
    const script = new vm.Script(`${head}${source}\n})`, { filename, lineOffset: -1 });
    known = { source, head, script };
    scripts.set(filename, known);
  }
  return known.script.runInContext(parsingContext);
}

export default class Environment extends TestEnvironment {
  #storages = new Set();

  constructor(config, context) {
    // In Jest's usual context, each access to a global is a call into Node and through a proxy.
    vm.createContext = () => createContext(vm.constants.DONT_CONTEXTIFY);
    super(config, context);
    vm.createContext = createContext;
    vm.compileFunction = (source, parameters, options) => {
      const isModule = options?.parsingContext === this.context && !source.startsWith('#!');
      return (isModule ? compileOnce : compileFunction)(source, parameters, options);
    };
  }

  async setup() {
    await super.setup();
    // Jest enables an `AsyncLocalStorage` for each file, and never disables it. Before Node 24, a
    // promise copies the store of each enabled one, so 100 files make `await` nine times slower.
    const storages = this.#storages;
    AsyncLocalStorage.prototype.run = function (...given) {
      storages.add(this);
      return run.apply(this, given);
    };
  }

  async teardown() {
    vm.compileFunction = compileFunction;
    AsyncLocalStorage.prototype.run = run;
    for (const storage of this.#storages) storage.disable();
    await super.teardown();
  }
}
