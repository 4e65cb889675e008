/** A drill that an earlier version has stored must remain a part of the nightly trend. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';

import { writeNights } from '../../reports';

it('the nightly report shows the figures of a drill of 6e5002ef', () => {
  const folder = mkdtempSync(join(tmpdir(), 'crucible-stored-'));
  const result = gunzipSync(readFileSync(join(__dirname, '6e5002ef/drill.json.gz')));
  mkdirSync(join(folder, 'run'));
  writeFileSync(join(folder, 'run/result.json'), result);
  const { verdict, message } = writeNights(folder)!;
  rmSync(folder, { recursive: true });
  expect([verdict, message]).toEqual(['ok', expect.stringContaining('3,000 keys at revision 801')]);
});
