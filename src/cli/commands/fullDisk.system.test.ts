/** Simulates a full disk with a file size limit, which fails writes with EFBIG, not ENOSPC. */
import { untilOk } from '../../reference/server/testing/memberCluster';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import { ServedMember } from '../../reference/server/testing/servedMember';
import { MIB } from '../../base/helpers/sizes';

const PUTS_MAX = 150;

let member: ServedMember;
beforeEach(async () => {
  member = await ServedMember.make();
});
afterEach(() => member.close());

/** Puts new keys until one fails, and returns the number of acknowledged puts. */
async function fillDisk(): Promise<number> {
  await untilOk(() => member.client.put({ key: '0', value: '0'.padEnd(MIB, '0') }));
  for (let count = 1; count < PUTS_MAX; count++) {
    const value = ''.padEnd(MIB, `${count}`);
    const outcome = await member.client.put({ key: `${count}`, value });
    if (outcome.type !== 'ok') return count;
  }
  return PUTS_MAX;
}

async function expectKeys(count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const { value } = await untilOk(() => member.client.range({ key: `${i}` }));
    expect(value.kvs).toHaveLength(1);
    expect(value.kvs[0]!.value === ''.padEnd(MIB, `${i}`)).toBe(true);
  }
}

describe('a member whose disk is full', () => {
  it.each([
    // Log segments are closed at 64 MiB, so only the state file can reach a higher limit.
    ['log', 4 * MIB, /"error":"[^"]*wal[^"]*EFBIG/],
    ['state', 80 * MIB, /"error":"writing the state to [^"]*bytes are free on its disk/],
  ])(
    'exits, and has all acknowledged writes after a restart, when this file is full: %s',
    async (_, bytes, text) => {
      member.start({ fileBytesMax: bytes });
      const acknowledged = await fillDisk();
      expect(acknowledged).toBeGreaterThan(1);
      expect(acknowledged).toBeLessThan(PUTS_MAX);
      expect(await member.exitCode).toBe(exitCodes.violated);
      expect(member.output).toMatch(text);
      member.start();
      await expectKeys(acknowledged);
      await untilOk(() => member.client.put({ key: 'more', value: '' }));
    },
  );
});
