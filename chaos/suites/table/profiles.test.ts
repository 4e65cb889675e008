/** Tests that each row of a conformance table has its own id, and a source that exists. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { packageDirectory } from '../../../src/base/runtime/packageDirectory';
import { profileNames } from '../../stage/workloads/profile';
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
