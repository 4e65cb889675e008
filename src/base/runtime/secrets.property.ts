/** Tests that a secret is found in every shape of a command, and masked in every spelling. */
import fc from 'fast-check';

import { shellWord } from '../helpers/shell';
import { shortened } from '../helpers/words';
import type * as Secrets from './secrets';

/** Returns the module with nothing noted yet. */
function freshSecrets(): typeof Secrets {
  jest.resetModules();
  return jest.requireActual('./secrets');
}

/** Each secret begins and ends with a marker, so that a leak of either end is noticed. */
function secretOf(characters: string) {
  const unit = fc.constantFrom(...Array.from(characters));
  return fc.string({ unit, maxLength: 8 }).map((middle) => `Zq7${middle}Xk9`);
}
const anySecret = secretOf(`aB1 '"\\$&<>%@:/=;,*_{}#+é🔑`);
const urlSafe = secretOf('aB1-_.~!');

const spellings = [
  (text) => text,
  (text) => JSON.stringify(text),
  (text) => JSON.stringify(JSON.stringify(text)),
  (text) => JSON.stringify(text).replaceAll('&', '\\u0026').replaceAll('<', '\\u003c'),
  (text) => encodeURIComponent(text),
  (text) => new URLSearchParams({ text }).toString(),
  (text) => text.replaceAll('&', '&amp;').replaceAll('"', '&#34;'),
  shellWord,
  (text) => JSON.stringify(shellWord(shellWord(text))),
  (text) => text.replaceAll(/[*_#<>\\]/g, '\\$&'),
] satisfies ((text: string) => string)[];

const shapes = [
  (secret) => ['db', `--password=${secret}`],
  (secret) => ['db', '--db-password', secret, '--port', '1'],
  (secret) => ['db', '-token', secret],
  (secret) => ['db', `--s3.secret-access-key=${secret}`],
  (secret) => ['env', `API_KEY=${secret}`, 'db'],
  (secret) => ['etcdctl', '--user', `root:${secret}`],
  (secret) => ['redis-server', '--requirepass', secret],
  (secret) => `exec db --password=${shellWord(secret)} --port {port}`,
  (secret) => `PGPASSWORD=${shellWord(secret)} psql`,
  (secret) => `db --apiKey "${secret.replaceAll(/["\\$]/g, '\\$&')}"`,
  (secret) => `mysql -h db -p${shellWord(secret)} kine`,
  (secret) => `redis-cli -a ${shellWord(secret)} ping`,
  (secret) => `curl -u me:${shellWord(secret)} http://db`,
  (secret) => `kine --endpoint postgres://kine:${encodeURIComponent(secret)}@db:{port}/kine`,
  (secret) => `{ "name": "a", "client_secret": ${JSON.stringify(secret)} }`,
] satisfies ((secret: string) => string | string[])[];

const plainShapes = [
  (secret) => `sh -c "db --password=${secret}" && echo "done"`,
  (secret) => `kine --endpoint 'mysql://root:${secret}@tcp(db:3306)/kine'`,
  (secret) => `kine --endpoint root:${secret}@tcp(db:3306)/kine`,
  (secret) => `kine --endpoint nats://${secret}@db:4222`,
  (secret) => `db --peers http://a:1,http://me:${secret}@b:2`,
  (secret) => `db --url 'postgres://db/kine?password=${secret}&sslmode=disable'`,
  (secret) => `db --dsn 'host=db password=${secret} dbname=kine'`,
  (secret) => `curl -H "Authorization: Bearer ${secret}" http://db`,
  (secret) => `auth:\n  password: ${secret}\nport: 1\n`,
  (secret) => `psql -c "create user kine password '${secret}'"`,
  (secret) => `export ETCDCTL_USER=root:${secret}`,
  (secret) => `db --password \\\n  ${secret} --port 1`,
  (secret) => `db --user \\\n  root:${secret}`,
  (secret) => `curl -H 'Authorization: ${secret}' http://db`,
  (secret) => `curl -H 'Proxy-Authorization: Digest ${secret}' http://db`,
  (secret) => `curl -H 'Cookie: id=${secret}' -H 'X-Api-Key: ${secret}' http://db`,
  (secret) => `cat >a <<END\npassword: >-\n  ${secret}\nport: 1\nEND`,
  (secret) => `cat >a <<END\nargs: ["--password", "${secret}"]\nEND`,
  (secret) => `cat >a <<END\nargs:\n  - --password\n  - ${secret}\nEND`,
  (secret) => `echo '<password>${secret}</password>' >a`,
] satisfies ((secret: string) => string)[];

function expectMasked({ withoutSecrets }: typeof Secrets, secret: string): void {
  for (const spell of spellings) {
    const masked = withoutSecrets(`before ${spell(secret)} after`);
    expect(masked).not.toMatch(/Zq7|Xk9/);
    expect(masked).toMatch(/^before .*REDACTED.* after$/);
  }
}

it('masks the value of a variable in every spelling', () => {
  fc.assert(
    fc.property(anySecret, (secret) => {
      const secrets = freshSecrets();
      secrets.noteVariables({ ANYTHING: secret });
      expectMasked(secrets, secret);
      const encoded = Buffer.from(secret).toString('base64');
      expect(secrets.withoutSecrets(encoded)).toMatch(/^REDACTED.{0,3}$/);
    }),
  );
});

it('finds a credential in every shape of a command, and masks it everywhere', () => {
  const cases = fc.oneof(
    fc.tuple(fc.constantFrom<(secret: string) => string | string[]>(...shapes), anySecret),
    fc.tuple(fc.constantFrom(...plainShapes), urlSafe),
  );
  fc.assert(
    fc.property(cases, ([shape, secret]) => {
      const secrets = freshSecrets();
      secrets.noteCredentials(shape(secret));
      expectMasked(secrets, secret);
      expect(secrets.withoutSecrets([shape(secret)].flat().join(' '))).not.toMatch(/Zq7|Xk9/);
    }),
    { numRuns: 500 },
  );
});

it('masks a phrase in a configuration file', () => {
  const { noteCredentials, withoutSecrets } = freshSecrets();
  const file = 'port: 1\npassphrase: my Zq7 own words # note\n';
  noteCredentials(file);
  expect(withoutSecrets(file)).toBe('port: 1\npassphrase: REDACTED # note\n');
});

it('masks the start of a secret in a text that was shortened', () => {
  fc.assert(
    fc.property(
      anySecret,
      fc.constantFrom(spellings[0]!, spellings[1]!, spellings[4]!),
      fc.nat(),
      (end, spell, n) => {
        const secrets = freshSecrets();
        secrets.noteVariables({ ANYTHING: `Start${end}` });
        const text = spell(`Start${end}`);
        const cut = shortened(text, text.indexOf('Start') + 5 + (n % text.length));
        expect(secrets.withoutSecrets(cut)).not.toMatch(/Start|Zq7/);
      },
    ),
  );
});

it('masks an ordinary word or number only after its name', () => {
  const { noteCredentials, noteVariables, withoutSecrets } = freshSecrets();
  noteVariables({ MODE: 'revision', A: '1', HOST: '127.0.0.1', DIR: process.cwd() });
  noteCredentials('kine --endpoint postgres://kine:postgres@db --password etcd');
  const text = `etcd on kine and 127.0.0.1:1, DATA 1, at revision 1 in ${process.cwd()}/runs`;
  expect(withoutSecrets(text)).toBe(text);
  expect(withoutSecrets('MODE=revision A="1" //kine:postgres@db --password etcd')).toBe(
    'MODE=REDACTED A="REDACTED" //kine:REDACTED@db --password REDACTED',
  );
  expect(withoutSecrets('{"variable-name":"MODE","variable-value":"revision"}')).not.toContain(
    'revision',
  );
});

it('leaves a command without credentials as it is', () => {
  const { noteCredentials, withoutSecrets } = freshSecrets();
  const command =
    'etcd --key-file /tls/a --tls-key /tls/server.key --auth-token=simple --auth-token-ttl 300 ' +
    '--client-cert-auth --name {name} --token {name} --password "$NOT_SET_HERE" ' +
    '--image etcd:3.5@sha256:0123456789 --peers m1=http://127.0.0.1:2380';
  noteCredentials(command);
  expect(withoutSecrets(command)).toBe(command);
});

it('masks each line of a key, and credentials that a store inherits or a command names', () => {
  const { noteCredentials, noteInheritedCredentials, withoutSecrets } = freshSecrets();
  const inherited = { PGPASSWORD: 'Zq7-one', DB: 'nats://me:Zq7-two@db', WORD: 'Zq7-three' };
  const environment = jest.replaceProperty(process, 'env', inherited);
  noteInheritedCredentials();
  noteCredentials('db --password "$WORD"');
  environment.restore();
  const [begin, end] = ['BEGIN', 'END'].map((word) => `-----${word} EC PRIVATE KEY-----`);
  noteCredentials(`${begin}\nZq7four\nZq7five\n${end}`);
  expect(withoutSecrets('Zq7-one Zq7-two Zq7-three Zq7four Zq7five')).not.toContain('Zq7');
});

it('masks the strings of data, and shares the parts without a secret', () => {
  const { noteVariables, withoutSecretsIn } = freshSecrets();
  noteVariables({ A: 'Zq7-one' });
  const data = { clean: { counts: [1, NaN], none: null }, lines: ['a', 'b Zq7-one'] };
  const masked = withoutSecretsIn(data, () => false);
  expect(masked.lines).toEqual(['a', 'b REDACTED']);
  expect(masked.clean).toBe(data.clean);
  expect(data.lines[1]).toBe('b Zq7-one');
});
