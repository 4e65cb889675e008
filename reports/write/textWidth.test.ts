/** The output of `advise` and `validate` fits 80 columns, and keeps commands whole. */
import type { StoreAdvice } from '../../src/etcd/advice';
import { adviceText } from './advice';
import { apiText } from './apiTable';

const LONG = 'many words '.repeat(20).trim();

const DEFRAG = 'etcdctl defrag --cluster --command-timeout=5m';

const noWrites = {
  entries: 0,
  writes: 0,
  bytes: 0,
  largestEntry: { bytes: 0, writes: 0 },
  endedEarly: false,
};

const tooWide = (text: string): readonly string[] =>
  text.split('\n').flatMap((line) => (line.length > 80 ? [line.trim()] : []));

it('advice is wrapped, except for a command, which gets a line of its own', () => {
  const how = `etcdctl --endpoints=http://127.0.0.1:2379 compact 7 && ${DEFRAG}`;
  const remedies = [{ what: LONG, how, command: how }];
  const store: StoreAdvice = {
    members: [],
    missing: [],
    advice: [{ rule: 'quota', level: 'warning', what: LONG, remedies }],
    writes: {
      ...noWrites,
      seconds: 15,
      keys: [{ key: 'k'.repeat(60), writes: 9, bytes: 9_000, largestBytes: 1_000 }],
    },
    memoryLimitBytes: 2 ** 30,
    keysSeen: 0,
    keys: undefined,
    notSeen: LONG,
  };
  expect(tooWide(adviceText(store))).toEqual([how]);
});

it('the table of API calls is wrapped, and ends with its summary', () => {
  const row = {
    area: 'kv',
    what: 'put',
    title: LONG,
    how: LONG,
    source: { name: 'KV.Put', url: '' },
  };
  const findings = [{ ...row, result: 'wrong', answer: 'other' }] as const;
  const text = apiText({ target: 'kine', version: '', profile: 'etcd', findings, incidents: [] });
  expect(tooWide(text)).toEqual([]);
  expect(text).toMatch(/\nkine: 0 of 1 row works, 1 wrong\n$/);
});
