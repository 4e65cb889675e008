import { bucketSettings, isBucket } from './bucketSettings';

const keys = { AWS_ACCESS_KEY_ID: 'KEY', AWS_SECRET_ACCESS_KEY: 'hidden' };
const urlOf = (results: string, variables: object): string =>
  bucketSettings(results, { ...keys, ...variables }).url;

it('bucketSettings derives the URL from the bucket name and region, or from an endpoint', () => {
  const region = { AWS_REGION: 'eu-central-1' };
  const customEndpoint = { AWS_ENDPOINT_URL: 'https://store.test/s3/' };
  const localEndpoint = { ...customEndpoint, AWS_ENDPOINT_URL_S3: 'http://127.0.0.1:9000' };
  expect([
    urlOf('s3://fleet', region),
    urlOf('s3://fleet.example/a', region),
    urlOf('s3://fleet/a', { AWS_REGION: 'cn-north-1' }),
    urlOf('s3://fleet/a', { ...region, ...customEndpoint }),
    urlOf('s3://fleet/a', localEndpoint),
  ]).toEqual([
    'https://fleet.s3.eu-central-1.amazonaws.com',
    'https://s3.eu-central-1.amazonaws.com/fleet.example',
    'https://fleet.s3.cn-north-1.amazonaws.com.cn',
    'https://store.test/s3/fleet',
    'http://127.0.0.1:9000/fleet',
  ]);
  const { name, prefix } = bucketSettings('s3://fleet//a b/c/', { ...keys, ...localEndpoint });
  expect({ name, prefix }).toEqual({ name: 's3://fleet/a b/c', prefix: 'a b/c/' });
  expect(['s3://fleet', 'S3://fleet', 's3', 'reports/s3://x'].map(isBucket)).toEqual([
    true,
    true,
    false,
    false,
  ]);
});

it.each([
  ['s3://fleet', { AWS_REGION: 'a', AWS_SECRET_ACCESS_KEY: '' }, /needs AWS_ACCESS_KEY_ID and/],
  ['s3://fleet', {}, /needs AWS_REGION, or AWS_ENDPOINT_URL/],
  ['s3://fleet', { AWS_REGION: 'x.test/hidden' }, /AWS_REGION must be a name/],
  ['s3://fleet', { AWS_ENDPOINT_URL: 'http://me:hidden@store.test' }, /without a password/],
  ['s3://fleet', { AWS_ENDPOINT_URL: 'file:///hidden' }, /AWS_ENDPOINT_URL must be http/],
  ['s3://fleet', { AWS_REGION: 'a', AWS_SESSION_TOKEN: 'hidden\nx' }, /AWS_SESSION_TOKEN has/],
  ['s3://KEY:hidden@fleet/a', { AWS_REGION: 'a' }, /must be s3:\/\/BUCKET\/PREFIX/],
  ['s3://fleet/../hidden', { AWS_REGION: 'a' }, /cannot have folders named/],
])('bucketSettings rejects without revealing a secret: %s, %j', (results, variables, message) => {
  expect(() => urlOf(results, variables)).toThrow(message);
  expect(() => urlOf(results, variables)).not.toThrow('hidden');
});
