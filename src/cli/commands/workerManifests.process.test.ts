/** Tests that the manifests in `docs/fleet` use existing images and valid commands. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';

import { workerCommand } from './worker';
import { packageDirectory, packageVersion } from '../../base/runtime/packageDirectory';

const FLEET_DOCS = join(packageDirectory(), 'docs', 'fleet');
const read = (path: string): string => readFileSync(join(FLEET_DOCS, path), 'utf8');

interface Container {
  readonly name: string;
  readonly image: string;
  readonly imagePullPolicy?: string;
  readonly args: readonly string[];
}

function containersOf(path: string): readonly Container[] {
  return parseAllDocuments(read(path)).flatMap((document) => {
    const { spec } = document.toJS() as {
      spec: { template?: { spec: { containers: readonly Container[] } } };
    };
    return spec.template?.spec.containers ?? [];
  });
}

it.each([
  ['indexed-job', 'job.yaml'],
  ['redis', 'workers.yaml'],
])("the Kubernetes manifest runs this version's image: %s", (directory, file) => {
  const [{ image, imagePullPolicy, args } = {} as Container] = containersOf(`${directory}/${file}`);
  const { images } = parse(read(`${directory}/kustomization.yaml`)) as { images: unknown };
  expect(images).toEqual([{ name: image, newTag: packageVersion() }]);
  expect(imagePullPolicy).toBe('IfNotPresent');
  const [command, ...words] = args;
  expect(command).toBe('worker');
  expect(workerCommand().exitOverride().parseOptions(words)).toMatchObject({ unknown: [] });
});

describe('the Docker image for Redis workers', () => {
  const dockerfile = read('redis/Dockerfile').replaceAll('\\\n', ' ');
  const [, options, packages] = /npm install --prefix \S+ ((?:--\S+ +)+)((?:[\w-]+@\S+ *)+)/.exec(
    dockerfile,
  )!;

  it('is based on the image of this version', () => {
    expect(dockerfile).toContain(`=raft-crucible/reference:${packageVersion()}\n`);
  });

  it('installs the package versions that this repository tests', () => {
    const manifest = readFileSync(join(packageDirectory(), 'package.json'), 'utf8');
    const { devDependencies } = JSON.parse(manifest) as { devDependencies: Record<string, string> };
    const names = ['bullmq', 'ioredis'].map((name) => `${name}@${devDependencies[name]}`);
    expect(packages!.trim().split(/ +/)).toEqual(names);
  });

  it('installs packages even if package.json lists them as devDependencies', () => {
    const directory = mkdtempSync(join(tmpdir(), 'crucible-image-'));
    try {
      const [here, other] = [join(directory, 'here'), join(directory, 'other')];
      const write = (path: string, manifest: object): void => {
        mkdirSync(path);
        writeFileSync(join(path, 'package.json'), JSON.stringify(manifest));
      };
      write(other, { name: 'other', version: '1.0.0' });
      write(here, { name: 'here', version: '1.0.0', devDependencies: { other: 'file:../other' } });
      const words = ['install', ...options!.trim().split(/ +/), '--offline', '../other'];
      execFileSync('npm', words, { cwd: here, stdio: 'pipe' });
      expect(existsSync(join(here, 'node_modules', 'other', 'package.json'))).toBe(true);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
