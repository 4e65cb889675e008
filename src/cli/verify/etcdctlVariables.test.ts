/** Tests which of etcdctl's variables reach the connection to a live cluster. */
import { withoutSecrets } from '../../base/runtime/secrets';
import { parseTarget, withAccess, type AccessOptions } from './target';

const PASSWORD = 'Made-up-7f3k';
const variables = { ETCDCTL_CACERT: __filename, ETCDCTL_USER: `root:${PASSWORD}` };
afterEach(() => jest.restoreAllMocks());

function accessWith(target: string, more: NodeJS.ProcessEnv = {}, flags: AccessOptions = {}) {
  jest.replaceProperty(process, 'env', { ...variables, ...more });
  let note = '';
  jest.spyOn(process.stderr, 'write').mockImplementation((text) => !!(note += String(text)));
  const access = withAccess(parseTarget(target), flags);
  return { hasTls: 'tls' in access, user: 'user' in access ? access.user?.name : undefined, note };
}

it.each<[string, NodeJS.ProcessEnv, boolean, string | undefined]>([
  ['a:2379', {}, true, 'root'],
  ['a:2379,b:2379', { ETCDCTL_ENDPOINTS: 'https://b:2379/' }, true, 'root'],
  ['https://a:2379', { ETCDCTL_ENDPOINTS: 'https://127.0.0.1:2379' }, true, 'root'],
  ['a:2379', { ETCDCTL_ENDPOINTS: 'https://b:2379' }, false, undefined],
  ['http://a:2379', {}, false, 'root'],
  ['a:2379', { ETCDCTL_USER: 'root', ETCDCTL_CACERT: '' }, false, undefined],
])('%s with %j has TLS: %p, and the user %p', (target, more, hasTls, user) => {
  const access = accessWith(target, more);
  expect(access).toMatchObject({ hasTls, user });
  expect(access.note).toContain('ETCDCTL_USER');
  expect(access.note + withoutSecrets(PASSWORD)).not.toContain(PASSWORD);
});

it('a flag takes precedence over its variable', () => {
  expect(accessWith('a:2379', {}, { user: 'me:secret' }).user).toBe('me');
});

it('the variables do not apply to members that a run starts', () => {
  expect(accessWith('image:etcd')).toEqual({ hasTls: false, user: undefined, note: '' });
});

it('an unreadable file is reported by the name of its variable', () => {
  expect(() => accessWith('a:2379', { ETCDCTL_CACERT: '/no/such' })).toThrow('ETCDCTL_CACERT');
});
