/** Warnings about disks, elections, proposals, certificates and database growth. */
import {
  countsBetween,
  countsOf,
  SLOW_COMMIT_SECONDS,
  SLOW_SYNC_SECONDS,
  type Counts,
} from './counters';
import { recentCounts, type DatabaseUsage, type SampleHistory } from './sampleHistory';
import { autoCompaction, fewerKeys, higherQuota, liveKeysText } from './maintenance';
import { commandRemedy, VIA_RESTART } from './remedies';
import type { LiveKeys } from './retention';
import type { SharedAdvice } from './ruleInput';
import { numberIn, type Scrape } from './scrape';
import {
  amountText,
  bytesText,
  countText,
  durationText,
  etcdctl,
  type EtcdctlAccess,
} from './text';

export interface Certificate {
  /** Describes the certificate: `the certificate of https://10.0.0.1:2379`. */
  readonly what: string;
  /** Start of the validity period, in Unix time. */
  readonly fromSeconds: number;
  readonly untilSeconds: number;
}

interface Member {
  readonly url: string;
  readonly first: Scrape;
  readonly last: Scrape;
}

export interface HealthInput {
  readonly members: readonly Member[];
  readonly earlier?: SampleHistory | undefined;
  readonly database?: DatabaseUsage | undefined;
  /** Set if live keys account for the size of the database. */
  readonly liveKeys?: LiveKeys | undefined;
  readonly certificates: readonly Certificate[];
  readonly nowSeconds: number;
  readonly access?: EtcdctlAccess | undefined;
}

type Warning = Pick<SharedAdvice, 'what' | 'remedies' | 'urls'> &
  Partial<Pick<SharedAdvice, 'level'>>;
type HealthRule = (input: HealthInput) => Warning | undefined;

const DAY = 86_400;

/** Applies `describe` to each member's recent counter changes, and returns the first warning. */
function checkCounters(
  { members, earlier }: HealthInput,
  describe: (counts: Counts) => string | undefined,
): Pick<Warning, 'what' | 'urls'> | undefined {
  const warning = members.flatMap(({ url, first, last }) => {
    const observedCounts = countsBetween(countsOf(first), countsOf(last));
    return [observedCounts, ...recentCounts(earlier, url, last)].flatMap((counts) => {
      const what = describe(counts);
      return what ? [{ url, what: `${what} in the last ${durationText(counts.seconds)}` }] : [];
    });
  });
  return warning[0] && { what: warning[0].what, urls: [...new Set(warning.map(({ url }) => url))] };
}

/** Whether the bad events exceed 1% of all events, and are too many to be a brief glitch. */
const isOften = (bad: number, total: number, countMin: number): boolean =>
  bad >= countMin && bad > total / 100;

const slowDisk: HealthRule = (input) => {
  const warnIf = (bad: number, total: number, what: string, seconds: number): string | undefined =>
    isOften(bad, total, 5)
      ? `the disk is slow: ${countText(bad)} of ${countText(total)} ${what} took over ${seconds} s`
      : undefined;
  const warning = checkCounters(
    input,
    ({ slowSyncs, syncs, slowCommits, commits }) =>
      warnIf(slowSyncs, syncs, 'WAL fsyncs', SLOW_SYNC_SECONDS) ??
      warnIf(slowCommits, commits, 'backend commits', SLOW_COMMIT_SECONDS),
  );
  const remedies = [
    { what: 'check whether other processes use that disk', how: 'iostat -x 5' },
    { what: 'use a dedicated disk for the data directory or --wal-dir' },
  ];
  return warning && { ...warning, remedies };
};

const statusTable = ({ members, access }: HealthInput): string =>
  etcdctl(
    members.map(({ url }) => url),
    'endpoint status --write-out=table',
    access,
  );

/** A rolling restart of three members causes up to three leader changes. */
const LEADER_CHANGES_MIN = 4;

const leaderChanges: HealthRule = (input) => {
  const warning = checkCounters(input, ({ leaderChanges: changes, seconds }) =>
    changes >= LEADER_CHANGES_MIN * Math.max(1, Math.round(seconds / DAY))
      ? `the leader changed ${amountText(changes, 'time')}`
      : undefined,
  );
  const remedies = [
    commandRemedy(statusTable(input), "check the leader's disk, CPU and network"),
    { what: 'if members are far apart, raise --election-timeout', how: VIA_RESTART },
  ];
  return warning && { ...warning, remedies };
};

const failedProposals: HealthRule = (input) => {
  const warning = checkCounters(input, ({ failedProposals: failed, writes }) =>
    isOften(failed, failed + writes, 50)
      ? `${countText(failed)} proposals failed (against ${amountText(writes, 'write')})`
      : undefined,
  );
  const what = 'check for elections, a slow disk, and client timeouts that are too short';
  return warning && { ...warning, remedies: [{ what }] };
};

const cutOff: HealthRule = (input) => {
  const gaugeIs = ({ first, last }: Member, value: number): boolean =>
    [first, last].every((scrape) => numberIn(scrape, 'etcd_server_has_leader') === value);
  const urls = input.members.filter((member) => gaugeIs(member, 0)).map(({ url }) => url);
  if (urls.length === 0 || !input.members.some((member) => gaugeIs(member, 1))) return undefined;
  return {
    urls,
    what: 'a member has no leader while the others do, so it is falling behind',
    remedies: [commandRemedy(statusTable(input), 'check the network between the peer URLs')],
  };
};

const TREND_SECONDS = 14 * DAY;

const quotaTrend: HealthRule = ({ database, liveKeys }) => {
  if (database?.trend === undefined || database.trend.fullSeconds > TREND_SECONDS) return undefined;
  const { bytesPerDay, fullSeconds } = database.trend;
  const growthText = `the database grows by ${bytesText(bytesPerDay)} a day`;
  const quotaText = `its quota of ${bytesText(database.quotaBytes)} fills`;
  const what = `${growthText}: ${quotaText} in ${durationText(fullSeconds)}`;
  // A daily job would not get to warn again.
  const level = fullSeconds <= DAY ? 'limit' : 'warning';
  if (liveKeys !== undefined) {
    const remedies = [fewerKeys, higherQuota];
    return { urls: [], level, what: `${what}, mostly with ${liveKeysText(liveKeys)}`, remedies };
  }
  return {
    urls: [],
    level,
    what,
    remedies: [
      autoCompaction('if nothing compacts', '1h'),
      { what: 'take a backup and delete unneeded keys, or raise --quota-backend-bytes' },
    ],
  };
};

/** Whether under 30 days and under 1/5 of the validity remain. Tools auto-renew at 1/3. */
function expiresSoon({ fromSeconds, untilSeconds }: Certificate, nowSeconds: number): boolean {
  return untilSeconds - nowSeconds < Math.min(30 * DAY, (untilSeconds - fromSeconds) / 5);
}

const certificates: HealthRule = ({ certificates: all, nowSeconds }) => {
  const expiryTexts = all
    .filter((cert) => expiresSoon(cert, nowSeconds))
    .sort((a, b) => a.untilSeconds - b.untilSeconds)
    .map(({ what, untilSeconds }) => {
      const left = untilSeconds - nowSeconds;
      return `${what} ${left > 0 ? `expires in ${durationText(left)}` : 'has expired'}`;
    });
  if (expiryTexts.length === 0) return undefined;
  const remedies = [
    { what: 'replace its files; etcd reads its certificate again for each connection' },
    { what: 'check --peer-cert-file too', how: 'openssl x509 -noout -enddate -in FILE' },
  ];
  return { urls: [], what: expiryTexts.join('; '), remedies };
};

export const healthRules: Readonly<Record<string, HealthRule>> = {
  'cut-off': cutOff,
  'slow-disk': slowDisk,
  'leader-changes': leaderChanges,
  'failed-proposals': failedProposals,
  'quota-trend': quotaTrend,
  certificates,
};

export function healthWarnings(input: HealthInput): readonly SharedAdvice[] {
  return Object.entries(healthRules).flatMap(([rule, check]) => {
    const warning = check(input);
    return warning === undefined ? [] : [{ rule, level: 'warning' as const, ...warning }];
  });
}
