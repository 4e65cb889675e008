/**
 * Reads a bucket's location and credentials from `s3://BUCKET/PREFIX` and the standard AWS
 * variables only, never from profiles or a metadata service. Errors name variables but never their
 * values, which may be secrets.
 */
import { UsageError } from '../../../../base/runtime/command/usageError';

export interface BucketSettings {
  /** The bucket as `s3://BUCKET/PREFIX`, for use in messages. */
  readonly name: string;
  /** The URL of the bucket, without a trailing slash. */
  readonly url: string;
  /** The prefix of all object keys: empty, or with a trailing slash. */
  readonly prefix: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

export type ProcessEnvironment = Readonly<Record<string, string | undefined>>;

const SCHEME = 's3://';
/** Default region for providers that have none. It is also the oldest AWS region. */
const DEFAULT_REGION = 'us-east-1';

export function isBucket(results: string): boolean {
  return results.toLowerCase().startsWith(SCHEME);
}

/** Parses a bucket's settings. @throws UsageError that names the missing or invalid one. */
export function bucketSettings(results: string, environment: ProcessEnvironment): BucketSettings {
  const [bucket, ...folders] = results.slice(SCHEME.length).split('/');
  if (!/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/.test(bucket!)) {
    throw new UsageError(
      '--results must be s3://BUCKET/PREFIX; BUCKET has 3 to 63 of a-z, 0-9, dots and hyphens',
    );
  }
  const path = folders.filter((folder) => folder !== '').join('/');
  if (folders.some((folder) => folder === '.' || folder === '..')) {
    throw new UsageError('the prefix of a bucket cannot have folders named "." or ".."');
  }
  const accessKeyId = readVariable('AWS_ACCESS_KEY_ID', environment);
  const secretAccessKey = accessKeyId && readVariable('AWS_SECRET_ACCESS_KEY', environment);
  if (!accessKeyId || !secretAccessKey) {
    throw new UsageError(
      'a bucket needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment',
    );
  }
  const sessionToken = readVariable('AWS_SESSION_TOKEN', environment);
  return {
    name: `${SCHEME}${bucket}${path && `/${path}`}`,
    ...addressOf(bucket!, environment),
    prefix: path && `${path}/`,
    accessKeyId,
    secretAccessKey,
    ...(sessionToken !== undefined && { sessionToken }),
  };
}

function addressOf(
  bucket: string,
  environment: ProcessEnvironment,
): Pick<BucketSettings, 'url' | 'region'> {
  const region =
    readVariable('AWS_REGION', environment) ?? readVariable('AWS_DEFAULT_REGION', environment);
  // Validate the region, since it becomes part of the host name.
  if (region !== undefined && !/^[a-z0-9-]+$/i.test(region)) {
    throw new UsageError('AWS_REGION must be a name such as eu-central-1');
  }
  const endpoint = ['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL'].find((name) => environment[name]);
  if (endpoint !== undefined) {
    const url = `${endpointOf(endpoint, environment)}/${bucket}`;
    return { url, region: region ?? DEFAULT_REGION };
  }
  if (region === undefined) {
    throw new UsageError('a bucket needs AWS_REGION, or AWS_ENDPOINT_URL for a non-AWS store');
  }
  const host = `s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
  // A bucket name with dots goes in the path: as a subdomain it would fail AWS's TLS certificate.
  const url = bucket.includes('.') ? `https://${host}/${bucket}` : `https://${bucket}.${host}`;
  return { url, region };
}

function endpointOf(name: string, environment: ProcessEnvironment): string {
  const text = environment[name]!;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const isWeb = url?.protocol === 'http:' || url?.protocol === 'https:';
  if (!isWeb || url.username + url.password + url.search + url.hash !== '') {
    throw new UsageError(`${name} must be http://HOST:PORT or https://HOST, without a password`);
  }
  return url.origin + url.pathname.replace(/\/+$/, '');
}

/** Reads a variable; undefined if empty. Validates it, as fetch's error would print a secret. */
function readVariable(name: string, environment: ProcessEnvironment): string | undefined {
  const value = environment[name]?.trim();
  if (value === undefined || value === '') return undefined;
  if (/^[\x21-\x7e]+$/.test(value)) return value;
  throw new UsageError(`${name} has invalid characters`);
}
