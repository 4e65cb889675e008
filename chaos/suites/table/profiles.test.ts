/** Tests that each row of a conformance table has its own id, and a source that exists. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { packageDirectory } from '../../../src/base/runtime/packageDirectory';
import { profileNames } from '../../stage/workloads/profile';
import { effectsOfRows } from './effects';
import { rowsOf } from './profiles';
import { sourceOf } from './sources';

const folder = join(packageDirectory(), 'src', 'api', 'proto');
const proto = readdirSync(folder)
  .map((name) => readFileSync(join(folder, name), 'utf8'))
  .join('\n');

it.each(profileNames)('the rows of the profile %s have distinct ids, and links', (profile) => {
  const rows = rowsOf(profile);
  expect(new Set(rows.map(({ what }) => what)).size).toBe(rows.length);
  for (const { source } of rows) expect(sourceOf(source).url).toMatch(/^https:(?!.*undefined)/);
});

it('each source that names a field or a call is in the protobuf files', () => {
  const missing = rowsOf('etcd').filter(({ source }) => {
    const [, type, member] = /^(\w+)\.(\w+)$/.exec(source) ?? [];
    const body = new RegExp(`^(?:message|service) ${type} \\{[^]*?^\\}`, 'm').exec(proto)?.[0];
    return type !== undefined && !new RegExp(`\\b${member}\\b`).test(body ?? '');
  });
  expect(missing.map(({ source }) => source)).toEqual([]);
});

it('each basis is a row of the same profile, and each list of effects belongs to a row', () => {
  for (const rows of profileNames.map(rowsOf))
    expect(rows.map(({ title }) => title)).toEqual(
      expect.arrayContaining(rows.flatMap(({ basis }) => basis ?? [])),
    );
  const titles = profileNames.flatMap(rowsOf).map(({ title }) => title);
  expect(Object.keys(effectsOfRows).filter((title) => !titles.includes(title))).toEqual([]);
});
