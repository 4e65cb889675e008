/** LeaseTimeToLive must not reveal attached keys to a user who may not read them. */
import fc from 'fast-check';
import type { LeaseTimeToLiveResponse } from '../../src/api';
import { makeToken } from '../../src/reference/server/services/logins';
import { SoloBackend } from '../../src/reference/server/services/testing/soloBackend';
import type { Command } from '../../src/reference/kv';
import type { AccessChange } from '../../src/reference/kv/access/accessChange';
import { noPermission } from '../../src/reference/kv/access/accessState';
import { assertTrue, assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';
import { settlePromises } from '../checks/settle';
import { UnaryCalls } from './unaryCalls';

const claim = {
  check: 'leaseSecrets',
  sentence: 'A lease lists its keys only to users who may read all of them.',
};
const RUNS = 8;
const LEASE_ID = 1n;
const keys = ['a', 'b', 'c'] as const;

const inputs = fc.record({ attached: fc.subarray([...keys]), readable: fc.subarray([...keys]) });

export const checkLeaseSecrets = propertyCheck(claim, inputs, run, RUNS);

function run({ attached, readable }: ValueOf<typeof inputs>): void {
  const backend = new SoloBackend();
  const apply = (command: Command): void => void backend.propose(command);
  const change = (request: Partial<AccessChange>): void => {
    const defaults = { user: '', role: '', secret: '', permission: noPermission };
    apply({ kind: 'access', request: { ...defaults, ...request } as AccessChange });
  };
  apply({ kind: 'leaseGrant', id: LEASE_ID, ttlSeconds: 60 });
  const flags = { lease: LEASE_ID, prevKv: false, ignoreValue: false, ignoreLease: false };
  for (const key of attached) {
    apply({ kind: 'put', request: { ...flags, key, value: Uint8Array.of(1) } });
  }
  for (const user of ['root', 'u']) change({ change: 'addUser', user, secret: 'x' });
  change({ change: 'grantRole', user: 'root', role: 'root' });
  change({ change: 'addRole', role: 'r' });
  for (const key of readable) {
    change({
      change: 'grantPermission',
      role: 'r',
      permission: { access: 'read', key, rangeEnd: '' },
    });
  }
  change({ change: 'grantRole', user: 'u', role: 'r' });
  change({ change: 'enable', secret: 'secret' });
  settlePromises();
  assertTrue(backend.access.isEnabled, 'authentication was not enabled');
  const calls = new UnaryCalls(backend);
  const user = backend.access.users.find(({ name }) => name === 'u')!;
  calls.token = makeToken(backend.access, user, Date.now());
  const result = calls.call('leaseTimeToLive', { ID: LEASE_ID, keys: true });
  const mayRead = attached.every((key) => readable.includes(key));
  assertSame('whether the keys are shown', 'response' in result, mayRead);
  if (!('response' in result)) return;
  const { keys } = result.response as LeaseTimeToLiveResponse;
  assertSame("the lease's key list", keys.map(String).sort(), attached);
}
