/** The step `fill`: overwrites one key with large values until the store is out of space. */
import { counted } from '../../../../src/base/helpers/words';
import type { Limits } from '../../format/flags';
import { FILLED_KEY } from '../../format/plan';
import type { Members } from '../members';
import { describeReply } from '../checking/responses';
import type { Execution } from '../execution';
import type { Requester } from './requester';

const FILL_PUTS_MAX = 80;

export async function fillQuota(
  execution: Execution,
  members: Members,
  requester: Requester,
  { requestBytes, hasSmallQuota, quotaBytes }: Limits,
): Promise<void> {
  if (!hasSmallQuota) return;
  if (members.serving.length === 0) await members.recover();
  const padding = Math.min(60_000, requestBytes - 1_000);
  const step = { f: 'put', key: FILLED_KEY, value: { value: '' }, padding } as const;
  for (let count = 1; count <= FILL_PUTS_MAX; count++) {
    const reply = await requester.sendAlone({ step, member: members.serving[0]! }, true);
    if (reply.type !== 'served') {
      const puts = `${counted(count, 'put')} of ${padding} bytes`;
      execution.lines.push(`${puts}; the last -> ${describeReply(reply)}`);
      return;
    }
    // etcd measures its database only when it commits, every 100 ms.
    if (count * padding > quotaBytes) await execution.sleep(60);
  }
  execution.lines.push(`${FILL_PUTS_MAX} puts of ${padding} bytes`);
  requester.shortfall = `no put was rejected with a quota of ${quotaBytes} bytes`;
}
