/** Following the `--fields` suggestions in errors gives the right verdict on any history. */

import { check, sequential, type HistoryLine } from './testing/checkLines';

/** Applies each suggested option in turn; returns the suggestions and the final verdict. */
async function followHints(
  lines: readonly HistoryLine[],
  fields?: string,
): Promise<readonly string[]> {
  const { verdict, out } = await check(lines, fields === undefined ? {} : { fields });
  const suggestion = /of the file: --fields ([^\s:]+)/.exec(out)?.[1];
  if (verdict !== 'error' || suggestion === undefined || suggestion === fields) return [verdict];
  return [suggestion, ...(await followHints(lines, suggestion))];
}

describe.each(['ok', 'fail'])('check with its suggested --fields (expecting %s)', (verdict) => {
  const last = verdict === 'ok' ? 'v3' : 'v1';
  const steps = ['PUT a v1', 'PUT b v2', 'GET a v1', 'PUT a v3', 'GET b v2', `GET a ${last}`].map(
    (step) => step.split(' '),
  );

  it('takes the key from an argument list, and needs only one suggestion', async () => {
    const records = steps.map(([cmd, key, value], i) => {
      const [argv, reply] = cmd === 'PUT' ? [[key, value], 'OK'] : [[key], value];
      return { conn: i % 2, cmd, argv, reply };
    });
    expect(await followHints(sequential(...records))).toEqual(['value=argv', verdict]);
  });

  it('suggests the times, the key and the value at once', async () => {
    const records = steps.map(([verb, blob, data], i) => ({
      verb,
      blob,
      data,
      t0: i * 2,
      t1: i * 2 + 1,
    }));
    expect(await followHints(records)).toEqual(['start=t0,end=t1,key=blob,value=data', verdict]);
  });

  it('finds times with unfamiliar names inside an object', async () => {
    const records = steps.map(([op, key, value], i) => {
      return { op, key, value, span: { began_us: i * 2, t1: i * 2 + 1 } };
    });
    expect(await followHints(records)).toEqual(['start=span.began_us,end=span.t1', verdict]);
  });

  it('suggests which field identifies the client, so that events can be paired', async () => {
    const calls = ['A lock', ...(verdict === 'ok' ? ['A unlock'] : []), 'B lock', 'B unlock'];
    const events = calls.flatMap((call, i) => {
      const [node, action] = call.split(' ');
      return ['begin', 'end'].map((event, j) => ({ ts: 2 * i + j, node, event, action }));
    });
    expect(await followHints(events)).toEqual(['client=node', verdict]);
  });

  it('finds the key field in a history of only puts that return the old value', async () => {
    const records = [null, 'v1', 'v2', last].map((result, i) => ({
      op: 'put',
      args: { key: 'k', value: `v${i + 1}` },
      result,
    }));
    expect(await followHints(sequential(...records))).toEqual([verdict]);
  });
});

it.each([
  ['success', 'throttled'],
  ['fine', 'fine'],
])('check does not read the statuses %s and %s as values', async (usualStatus, rare) => {
  const put = { op: 'put', key: 'k', value: 'a', result: usualStatus };
  const { verdict, out } = await check(
    sequential(put, { ...put, op: 'get' }, { ...put, result: rare }),
  );
  expect(verdict).toBe('error');
  expect(out).toContain(`its outcome "${rare}" is not ok, fail or info`);
});
