/**
 * Estimates how much a store can grow before it rejects all writes. etcd reports its quota in
 * Status since 3.6, and at `/metrics` in every version. Without either, the smallest common quota
 * that fits the database is assumed.
 */
import {
  fetchMetrics,
  metricsUrl,
  type EtcdClient,
  type TlsOptions,
} from '../../../../src/etcd/client';
import { GIB } from '../../../../src/base/helpers/sizes';

/** etcd's default quota, and the values that operators commonly raise it to. */
const usualQuotas = [2, 4, 8, 16, 32, 64, 128].map((gib) => gib * GIB);
const QUOTA_METRIC = /^etcd_server_quota_backend_bytes\s+(\S+)/m;

export interface FreeQuota {
  readonly freeBytes: number;
  /** Whether the store reported its quota. */
  readonly isKnown: boolean;
  /** The member's version; empty if it reports none. */
  readonly version: string;
}

/** Returns the smallest free quota among the members. */
export async function freeQuotaOf(
  client: EtcdClient,
  tls: TlsOptions | undefined,
): Promise<FreeQuota> {
  const quotas = await Promise.all(
    client.endpoints.map(async (url, endpoint): Promise<FreeQuota> => {
      const outcome = await client.status({ endpoint });
      const status = outcome.type === 'ok' ? outcome.value : undefined;
      const size = Number(status?.dbSize ?? 0n);
      const version = status?.version ?? '';
      const reportedQuota = Number(status?.dbSizeQuota ?? 0n) || (await quotaInMetrics(url, tls));
      if (reportedQuota !== undefined)
        return { version, freeBytes: Math.max(0, reportedQuota - size), isKnown: true };
      const assumedQuota = usualQuotas.find((quota) => quota > size) ?? 2 * size;
      return { version, freeBytes: assumedQuota - size, isKnown: false };
    }),
  );
  return quotas.reduce((least, quota) => (quota.freeBytes < least.freeBytes ? quota : least));
}

async function quotaInMetrics(
  url: string,
  tls: TlsOptions | undefined,
): Promise<number | undefined> {
  const { text } = await fetchMetrics(metricsUrl(url, tls), tls).catch(() => ({ text: '' }));
  const bytes = Number(QUOTA_METRIC.exec(text)?.[1] ?? 0);
  return bytes > 0 ? bytes : undefined;
}
