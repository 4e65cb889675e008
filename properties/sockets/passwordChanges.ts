/**
 * A login races with a password change. Password hashing is slow, so either may finish first. Once
 * the change is acknowledged, no token from the old password may be accepted.
 */
import { Metadata } from '@grpc/grpc-js';
import fc from 'fast-check';
import type { AuthenticateResponse } from '../../src/api';
import { KvError } from '../../src/reference/kv';
import { authHandlers } from '../../src/reference/server/services/authService';
import { loginOf } from '../../src/reference/server/services/logins';
import { SoloBackend } from '../../src/reference/server/services/testing/soloBackend';
import { assertTrue } from '../checks/assertions';
import { asyncPropertyCheck } from '../checks/check';
import { contextOf } from '../server/unaryCalls';

const claim = {
  check: 'passwordChanges',
  sentence: 'After a password change, no token obtained with the old password is accepted.',
};

/** One flag per password change: whether the login starts before the change. */
const inputs = fc.array(fc.boolean(), { minLength: 4, maxLength: 6 });

export const checkPasswordChanges = asyncPropertyCheck(claim, inputs, run, 1);

type Handler = (
  call: { readonly request: object; readonly metadata: Metadata },
  callback: (error: Error | null, response?: unknown) => void,
) => void;

async function run(list: readonly boolean[]): Promise<void> {
  const context = contextOf(new SoloBackend(), () => Infinity);
  const handlers = authHandlers(context);
  const call = (name: string, request: object, token?: string): Promise<unknown> =>
    new Promise((resolve, reject) => {
      (handlers[name] as unknown as Handler)(
        { request, metadata: metadataOf(token) },
        (error, response) => (error === null ? resolve(response) : reject(error)),
      );
    });
  const login = async (name: string, password: string): Promise<string | undefined> =>
    call('authenticate', { name, password }).then(
      (response) => (response as AuthenticateResponse).token,
      () => undefined,
    );
  const options = { noPassword: false };
  await call('userAdd', { name: 'root', password: 'r', options });
  await call('userGrantRole', { user: 'root', role: 'root' });
  await call('userAdd', { name: 'ann', password: '0', options });
  await call('authEnable', {});
  const root = await login('root', 'r');
  assertTrue(root !== undefined, 'root could not log in');
  for (const [i, isLoginFirst] of list.entries()) {
    const change = (): Promise<unknown> =>
      call('userChangePassword', { name: 'ann', password: `${i + 1}` }, root);
    const earlyLogin = isLoginFirst ? login('ann', `${i}`) : undefined;
    const changed = change();
    const [old] = await Promise.all([earlyLogin ?? login('ann', `${i}`), changed]);
    assertTrue(old === undefined || !isAccepted(old), 'a token from the old password was accepted');
    const token = await login('ann', `${i + 1}`);
    assertTrue(token !== undefined && isAccepted(token), 'the new password was rejected');
  }

  function isAccepted(token: string): boolean {
    try {
      return loginOf(context, metadataOf(token))?.user === 'ann';
    } catch (error) {
      if (error instanceof KvError) return false;
      throw error;
    }
  }
}

function metadataOf(token: string | undefined): Metadata {
  const metadata = new Metadata();
  if (token !== undefined) metadata.set('token', token);
  return metadata;
}
