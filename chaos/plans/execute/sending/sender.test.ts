/** The sender reports two deviations of etcd, but not the correct responses that resemble them. */
import { AlarmRequest_AlarmAction, AlarmType, type AlarmRequest } from '../../../../src/api';
import type { EtcdClient, RequestOptions, RequestOutcome } from '../../../../src/etcd/client';
import { op } from '../../../../src/history';
import { Sender } from './sender';

const ok = <T>(value: T): RequestOutcome<T> =>
  ({ type: 'ok', value, revision: 0, raftTerm: 1 }) as RequestOutcome<T>;

function symptomsOf({ deviations }: Sender): readonly string[] {
  return deviations.map(({ symptom }) => symptom);
}

describe('an alarm that is still there after all were disarmed', () => {
  const value = { alarm: 'NOSPACE' } as const;
  const send = (sender: Sender, f: 'alarmRaise' | 'alarmDisarm'): Promise<unknown> =>
    sender.send({ request: { f, value }, user: '' }, 0, 1_000);

  /** The store responds to every call with a raised alarm. `raising` delays that to a raise. */
  function senderOf(raising: Promise<RequestOutcome<unknown>>): Sender {
    const alarms = [AlarmType.NOSPACE, AlarmType.CORRUPT].map((alarm) => ({ memberID: 1n, alarm }));
    const call = (_: unknown, { action }: AlarmRequest): Promise<RequestOutcome<unknown>> =>
      action === AlarmRequest_AlarmAction.ACTIVATE ? raising : Promise.resolve(ok({ alarms }));
    return new Sender({ call } as unknown as EtcdClient, '', 0n);
  }

  it('is a deviation if it was raised before', async () => {
    const sender = senderOf(Promise.resolve(ok({})));
    await send(sender, 'alarmRaise');
    await send(sender, 'alarmDisarm');
    expect(symptomsOf(sender)).toEqual(['kept-alarms']);
  });

  it.each([
    ['alarmRaise', 'alarmDisarm'],
    ['alarmDisarm', 'alarmRaise'],
  ] as const)('is none if %s and %s overlap', async (...requests) => {
    const sender = senderOf(Promise.resolve(ok({})));
    await Promise.all(requests.map((f) => send(sender, f)));
    expect(symptomsOf(sender)).toEqual([]);
  });

  it.each([
    ['NOSPACE', []],
    ['CORRUPT', ['kept-alarms']],
  ] as const)('is none only if an overlapping write can raise it: %s', async (alarm, symptoms) => {
    const sender = senderOf(Promise.resolve(ok({})));
    sender.client.send = () => Promise.resolve({ type: 'fail', reason: 'noSpace' } as never);
    const put = { request: op.put('a', '1'), user: '' };
    const disarm = { request: { f: 'alarmDisarm', value: { alarm } }, user: '' } as const;
    await Promise.all([disarm, put].map((call) => sender.send(call, 0, 1_000)));
    expect(symptomsOf(sender)).toEqual(symptoms);
  });

  it('is none if an earlier request to raise it may take effect late', async () => {
    const sender = senderOf(Promise.resolve({ type: 'info', code: 'deadlineExceeded', error: '' }));
    await send(sender, 'alarmRaise');
    await send(sender, 'alarmDisarm');
    expect(symptomsOf(sender)).toEqual([]);
  });
});

describe('a request with an old token, after authentication was disabled', () => {
  const noUser = { type: 'fail', code: 'invalidArgument', reason: 'noUser', error: 'no user' };

  async function symptomsIf(isRejected: (token: string | undefined) => boolean) {
    const isOff = {
      type: 'fail',
      code: 'failedPrecondition',
      reason: 'authDisabled',
      error: 'off',
    };
    const logins = [ok({ token: 'old' })];
    const authenticate = (): Promise<unknown> => Promise.resolve(logins.shift() ?? isOff);
    const sender = new Sender({ authenticate } as unknown as EtcdClient, '', 0n);
    sender.logsIn = true;
    const send = ({ token }: RequestOptions): Promise<RequestOutcome<object>> =>
      Promise.resolve(isRejected(token) ? (noUser as RequestOutcome<object>) : ok({}));
    await sender.sendAs('root', send, 0, 1_000);
    return symptomsOf(sender);
  }

  it('is a deviation if it is served only without the token', async () => {
    expect(await symptomsIf((token) => token !== undefined)).toEqual(['needless-token']);
  });

  it('is none if it is also rejected without the token, as for an empty user name', async () => {
    expect(await symptomsIf(() => true)).toEqual([]);
  });
});
