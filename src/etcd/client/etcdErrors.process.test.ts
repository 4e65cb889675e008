/**
 * Compares the error table with the errors of each etcd version (`testing/etcdErrors.tsv`), and
 * that file with etcd's sources if they are in Go's module cache (fill it with `go mod download`).
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { status as Status } from '@grpc/grpc-js';
import { etcdErrors } from './etcdErrors';
import { failure, failureCode } from './outcome';

/** An error message and its code in each version; undefined if the version does not have it. */
interface ErrorRow {
  readonly text: string;
  readonly codes: readonly (string | undefined)[];
}

const [headerRow, ...lines] = readFileSync(join(__dirname, 'testing/etcdErrors.tsv'), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => line.split('\t'));
const versions = headerRow!.slice(0, -1);
const rows = lines.map((cells): ErrorRow => ({
  text: cells.at(-1)!,
  codes: cells.slice(0, -1).map((code) => (code === '-' ? undefined : code)),
}));

/** Converts a code from etcd's spelling (`FailedPrecondition`) to a grpc-js status. */
function statusOf(code: string): Status {
  const name = code.replace(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase();
  const status = Status[(name === 'CANCELED' ? 'CANCELLED' : name) as keyof typeof Status];
  if (status === undefined) throw new Error(`no gRPC code is named ${code}`);
  return status;
}

describe("the table of etcd's errors", () => {
  test('has every error of etcd 3.4 to 3.7, with the gRPC code of the newest version', () => {
    for (const { text, codes } of rows) {
      const newestCode = codes.findLast((code) => code !== undefined)!;
      const code = etcdErrors.get(text)?.code;
      if (newestCode === 'Unknown') expect({ text, code }).not.toEqual({ text, code: undefined });
      else expect({ text, code }).toEqual({ text, code: failureCode(statusOf(newestCode)) });
    }
  });

  test('contains no message that etcd does not send', () => {
    const etcdMessages = new Set(rows.map(({ text }) => text));
    const extraMessages = [...etcdErrors.keys()].filter((text) => !etcdMessages.has(text));
    // These two messages come from Go's standard library, not from etcd's sources.
    expect(extraMessages).toEqual(['context canceled', 'context deadline exceeded']);
  });

  test('classifies each error alike for every etcd version and behind the gRPC proxy', () => {
    for (const { text, codes } of rows) {
      const entry = etcdErrors.get(text)!;
      const directCodes = codes.filter((code) => code !== undefined).map(statusOf);
      const outcomes = [...directCodes, Status.UNKNOWN].map((code) => failure(code, text, true));
      expect(new Set(outcomes.map(({ type }) => type)).size).toBe(1);
      expect(outcomes.at(-1)).toMatchObject({ code: entry.code, error: text });
    }
  });
});

/** Per etcd version, the Go files that declare errors. The first file assigns gRPC codes. */
const sourcePaths: Readonly<Record<string, readonly string[]>> = {
  '3.4.12': [
    'etcdserver/api/v3rpc/rpctypes/error.go',
    'auth/store.go',
    'lease/lessor.go',
    'etcdserver/errors.go',
    'raft/raft.go',
    'raft/node.go',
  ].map((file) => `etcd@v0.5.0-alpha.5.0.20200819165624-17cef6e3e9d5/${file}`),
  '3.5.36': [
    'etcd/api/v3@v3.5.36/v3rpc/rpctypes/error.go',
    'etcd/server/v3@v3.5.36/auth/store.go',
    'etcd/server/v3@v3.5.36/lease/lessor.go',
    'etcd/server/v3@v3.5.36/etcdserver/errors.go',
    'etcd/raft/v3@v3.5.36/raft.go',
    'etcd/raft/v3@v3.5.36/node.go',
  ],
  '3.6.17': newerSources('3.6.17', '3.6.0'),
  '3.7.4': newerSources('3.7.4', '3.7.0'),
};

function newerSources(version: string, raft: string): readonly string[] {
  return [
    `etcd/api/v3@v${version}/v3rpc/rpctypes/error.go`,
    `etcd/server/v3@v${version}/auth/store.go`,
    `etcd/server/v3@v${version}/lease/lessor.go`,
    `etcd/server/v3@v${version}/etcdserver/errors/errors.go`,
    `raft/v3@v${raft}/raft.go`,
    `raft/v3@v${raft}/node.go`,
  ];
}

/** Returns the source files of a version, or a message if they are not available. */
function readSources(version: string): readonly string[] | string {
  const go = spawnSync('go', ['env', 'GOMODCACHE'], { encoding: 'utf8' });
  const skipReason = "no etcd sources in Go's module cache";
  if (go.error !== undefined) return skipReason;
  const paths = sourcePaths[version]!.map((path) => join(go.stdout.trim(), 'go.etcd.io', path));
  if (paths.every((path) => existsSync(path)))
    return paths.map((path) => readFileSync(path, 'utf8'));
  return skipReason;
}

describe.each(versions)('the sources of etcd %s', (version) => {
  const files = readSources(version);
  if (typeof files === 'string') {
    test.todo(`skipped: ${files}`);
    return;
  }

  test('declare the errors listed in etcdErrors.tsv', () => {
    const [declarations, ...others] = files;
    const declaredErrors = [
      ...declarations!.matchAll(/status\.(?:New|Error)\(codes\.(\w+), "([^"]+)"/g),
    ].map(([, code, text]) => `${code} ${text}`);
    const index = versions.indexOf(version);
    const rowsOf = (isUnknownCode: boolean) =>
      rows.filter(({ codes }) => codes[index] && (codes[index] === 'Unknown') === isUnknownCode);
    const listedErrors = rowsOf(false).map(({ codes, text }) => `${codes[index]} ${text}`);
    expect(declaredErrors.toSorted()).toEqual(listedErrors.toSorted());
    for (const { text } of rowsOf(true)) expect(others.join('')).toContain(`errors.New("${text}")`);
  });
});
