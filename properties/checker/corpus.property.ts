/**
 * Checks stored histories with known verdicts. Generated ones are in `histories`; Jepsen runs and
 * key-value logs are read from clones of anishathalye/porcupine and jepsen-io/knossos.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { modelFor, modelNamed, type RegisteredModel, type Verdict } from '../../models';
import { readHistory, type History } from '../../src/history';
import {
  areHistoriesRequired,
  findHistories,
  jepsenLogs,
  keyValueLogs,
  knossosFolders,
  NO_PUBLIC_DATA,
} from '../testing/publicData';

type Expected = Verdict['verdict'];

interface Fixture {
  readonly name: string;
  readonly history: History;
}

function loadFrom(folder: string, namePattern: RegExp): readonly Fixture[] {
  const files = readdirSync(folder).filter((name) => namePattern.test(name));
  return files.sort().map((name) => {
    const bytes = readFileSync(join(folder, name));
    const text = (name.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString();
    return { name, history: readHistory(text, name.replace(/\.gz$/, '')) };
  });
}

/** Compares all verdicts as lines, so that a diff shows which file is wrong. */
function expectVerdicts(
  fixtures: readonly Fixture[],
  expected: (file: Fixture) => Expected,
  chooseModel: (history: History) => RegisteredModel = (history) => modelFor(history)!,
): void {
  const actual = fixtures.map(({ name, history }) => {
    const { verdict, explanation } = chooseModel(history).check(history);
    if (verdict === 'fail') expect(explanation!.message).toContain('cannot be linearized');
    return `${name} ${verdict}`;
  });
  expect(actual).toEqual(fixtures.map((file) => `${file.name} ${expected(file)}`));
  expect(actual.length).toBeGreaterThan(0);
}

describe('generated histories get their known verdicts', () => {
  const folder = join(__dirname, 'histories');
  const expected = ({ history }: Fixture): Expected =>
    history.meta['valid'] === true ? 'ok' : 'fail';

  test('for hard register histories, using only their values', () => {
    expectVerdicts(loadFrom(folder, /^(?!etcd).*\.gz$/), expected, () => modelNamed('register')!);
  });

  test('for hard register histories, using their revisions', () => {
    expectVerdicts(loadFrom(folder, /^(?!etcd).*\.gz$/), expected);
  });

  test('for etcd histories in which up to half of the outcomes are unknown', () => {
    expectVerdicts(loadFrom(folder, /^etcd.*\.gz$/), expected);
  });
});

describe('recorded histories get their known verdicts', () => {
  /** Defines a test on the first of `folders` that exists. Only optional data may be missing. */
  function testIn(folders: readonly string[], title: string, body: (folder: string) => void): void {
    const folder = findHistories(...folders);
    if (folder === undefined && !areHistoriesRequired()) {
      test.todo(`skipped: ${NO_PUBLIC_DATA}`);
      return;
    }
    test(title, () => {
      if (folder === undefined) throw new Error(`RAFT_CRUCIBLE_HISTORIES lacks ${folders[0]}`);
      body(folder);
    });
  }

  testIn(jepsenLogs.folders, 'for the Jepsen etcd logs', (folder) => {
    expectVerdicts(loadFrom(folder, jepsenLogs.names), ({ name }) => jepsenLogs.verdictOf(name));
  });

  testIn(keyValueLogs.folders, 'for the key-value logs of Porcupine', (folder) => {
    expectVerdicts(loadFrom(folder, /^c(?:01|10)-/), ({ name }) => keyValueLogs.verdictOf(name));
  });

  for (const [kind, expected] of [
    ['good', 'ok'],
    ['bad', 'fail'],
  ] as const) {
    testIn(knossosFolders(kind), `for the "${kind}" register histories of Knossos`, (folder) => {
      const fixtures = loadFrom(folder, /\.edn$/);
      expectVerdicts(
        fixtures.filter(({ history }) => history.operations.length > 0),
        () => expected,
      );
    });
  }
});
