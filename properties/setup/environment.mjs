/**
 * Jest's Node environment, without two costs that have nothing to do with the tests. Jest has no
 * options for them, so this file wraps the functions of Node that Jest calls.
 */
import vm from 'node:vm';

import { TestEnvironment } from 'jest-environment-node';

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
  /** A helper that is first loaded inside a test cannot call `afterAll`, but it can use this. */
  #resources = new DisposableStack();

  constructor(config, context) {
    // In Jest's usual context, each access to a global is a call into Node and through a proxy.
    vm.createContext = () => createContext(vm.constants.DONT_CONTEXTIFY);
    super(config, context);
    vm.createContext = createContext;
    this.global.testFileResources = this.#resources;
    vm.compileFunction = (source, parameters, options) => {
      const isModule = options?.parsingContext === this.context && !source.startsWith('#!');
      return (isModule ? compileOnce : compileFunction)(source, parameters, options);
    };
  }

  async teardown() {
    this.#resources.dispose();
    vm.compileFunction = compileFunction;
    await super.teardown();
  }
}
