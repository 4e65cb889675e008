/** Tests which braces in a variable are placeholders, and that an expanded secret stays masked. */
import { withoutSecrets } from '../../../../src/base/runtime/secrets';
import { clusterDocument } from './document';
import { expandEnvironment } from './environment';
import { validatePrograms } from './programs';

const values = { name: 'm1', port: 2379, data: '/runs/m1' };

it.each([
  ['{data}/db', '/runs/m1/db'],
  ['{name}=127.0.0.1:{port}', 'm1=127.0.0.1:2379'],
  ['${data} {level} {"a":1} {constructor}', '${data} {level} {"a":1} {constructor}'],
])('passes %s to the store as %s', (written, expected) => {
  expect(expandEnvironment({ A: written }, values).environment).toEqual({ A: expected });
});

it('rejects the address of a member that does not exist', () => {
  const file = (members: number) =>
    clusterDocument('file', { command: 'store', members, environment: { A: '{m2.peerPort}' } });
  expect(() => validatePrograms(file(2))).not.toThrow();
  expect(() => validatePrograms(file(1))).toThrow('unknown placeholder "{m2.peerPort}"');
});

it('masks the text around a placeholder, but no address', () => {
  const written = { SEED: 'Zq7-seed-{name}', URL: 'http://127.0.0.1:{port}' };
  const { environment } = expandEnvironment(written, values);
  expect(withoutSecrets(Object.values(environment).join(' '))).toBe(
    'REDACTED-m1 http://127.0.0.1:2379',
  );
});
