/** The messages with which scripts add users and grant permissions. */
import type { Grant, GrantAccess } from '../../../models/etcd/permissions';
import { AuthService, Permission_Type } from '../../../src/api';
import { toBuffer, type EtcdClient } from '../../../src/client';
import type { RequestOptions, RequestOutcome } from '../../../src/client';

export const PASSWORD = 'crucible';

const permTypes: Readonly<Record<GrantAccess, Permission_Type>> = {
  read: Permission_Type.READ,
  write: Permission_Type.WRITE,
  readwrite: Permission_Type.READWRITE,
};

export function grantCall(
  { client, options }: { readonly client: EtcdClient; readonly options: RequestOptions },
  role: string,
  { access, key, end }: Grant,
): Promise<RequestOutcome<unknown>> {
  const perm = { permType: permTypes[access], key: toBuffer(key), rangeEnd: toBuffer(end) };
  return client.call(AuthService.roleGrantPermission, { name: role, perm }, options);
}

export function userAddRequest(name: string) {
  return { name, password: PASSWORD, options: { noPassword: false }, hashedPassword: '' };
}
