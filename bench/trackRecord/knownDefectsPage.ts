/**
 * Generates docs/reference/known-defects.md from the upstream issues and the track record.
 *
 * Only an upstream issue can say that a defect is fixed. Most defects depend on timing, so the page
 * infers nothing from a release in which a run did not see one.
 */
import { namedDefects } from '../../reports/defects/namedDefects';
import { kineIssues } from '../../reports/defects/kineIssues';
import { describeIssue } from '../../reports/defects/upstream';
import {
  isUnreported,
  compareVersions,
  describeVersions,
  newestReleases,
  type UpstreamIssue,
} from '../../reports/defects/upstreamIssue';
import { upstreamIssues } from '../../reports/defects/upstreamIssues';
import { listed } from '../../src/base/helpers/words';
import { code, codeList, page, table } from '../../src/testing/reference/markdown';
import type { ReleaseRecord, Sighting } from './record';
import { robustnessBugs } from './robustnessBugs';
import { seenOutsideRecord, unreportedDefects } from './unreportedDefects';

type Store = ReleaseRecord['store'];
type Releases = readonly ReleaseRecord[];

function distinct(items: readonly string[]): readonly string[] {
  return [...new Set(items)];
}

/** Lists the releases with a matching sighting, and those in `others`, oldest first. */
function seenIn(
  releases: Releases,
  matches: (sighting: Sighting) => boolean,
  others: readonly string[] = [],
): string {
  const measured = releases.filter(({ sightings }) => sightings.some(matches));
  const versions = distinct([...measured.map(({ version }) => version), ...others]);
  return versions.toSorted(compareVersions).join(', ');
}

function checksCell({ checks, savedPlans = [] }: UpstreamIssue): string {
  const ids = distinct(checks.map((entry) => (typeof entry === 'string' ? entry : entry.check)));
  return ids.map((id) => (savedPlans.includes(id) ? `**${code(id)}**` : code(id))).join(', ');
}

function issueTable(issues: readonly UpstreamIssue[], releases: Releases): string {
  const rows = issues.map((issue) => {
    const { id, title, url, versions } = describeIssue(issue);
    const { isSentByKubernetes: isSent } = issue;
    const reproducedIn = robustnessBugs.flatMap(({ number, measured }) =>
      id === `etcd-io/etcd#${number}` && typeof measured === 'object' ? measured.release : [],
    );
    return [
      url === undefined ? code(id) : `[${id.replace(/^.*#/, '#')}](${url})`,
      issue.formerId ? `${title} (formerly ${issue.formerId.replace(/^.*#/, '#')})` : title,
      issue.fixedIn?.length ? versions : statusWithoutFix(issue),
      seenIn(releases, (sighting) => sighting.issue === id, [
        ...reproducedIn,
        ...(seenOutsideRecord[id] ?? []),
      ]),
      issue.trigger ?? 'unknown',
      isSent === undefined ? 'unknown' : isSent ? 'yes' : 'no',
      checksCell(issue),
    ];
  });
  return table(['Issue', 'Defect', 'Status', 'Seen in', 'Trigger', 'Kubernetes', 'Checks'], rows);
}

function statusWithoutFix({ fixedIn, introducedIn }: UpstreamIssue): string {
  const status = fixedIn === undefined ? 'fix unknown' : 'not fixed';
  return introducedIn === undefined ? status : `since ${introducedIn.join(', ')}; ${status}`;
}

/** Throws if a recorded defect has neither an issue nor an entry in `unreportedDefects`. */
function unreportedTable(store: Store, releases: Releases): string {
  const defects = unreportedDefects.filter((defect) => defect.store === store);
  const sightings = releases.flatMap((release) => release.sightings).filter(({ issue }) => !issue);
  const missing = sightings.find(
    ({ check }) => ![...defects, ...namedDefects].some((one) => one.checks.includes(check)),
  );
  if (missing !== undefined) {
    throw new Error(`describe the ${store} failure of ${missing.check} in unreportedDefects.ts`);
  }
  const rows = defects.map(({ title, checks, alsoSeenIn, alsoSeenOn = [] }) => {
    const matches = ({ check, issue }: Sighting): boolean => !issue && checks.includes(check);
    const measuredOn = sightings.filter(matches).flatMap(({ databases = [] }) => databases);
    const databases = distinct([...measuredOn, ...alsoSeenOn]).toSorted();
    const seenOn = store === 'kine' ? [databases.join(', ')] : [];
    return [title, seenIn(releases, matches, alsoSeenIn), ...seenOn, codeList(checks) || 'none'];
  });
  return table(['Defect', 'Seen in', ...(store === 'kine' ? ['Databases'] : []), 'Checks'], rows);
}

function robustnessTable(releases: Releases): string {
  const rows = robustnessBugs.map(({ number, title, command, measured }) => {
    const id = `etcd-io/etcd#${number}`;
    const recorded = releases.flatMap(({ version: release, sightings }) =>
      sightings.flatMap(({ issue, seconds }) =>
        issue === id && seconds ? { release, seconds } : [],
      ),
    );
    const time = measured ?? recorded[0];
    const link = `[#${number}](https://github.com/etcd-io/etcd/issues/${number})`;
    return [
      title === undefined ? link : `${link}: ${title}`,
      command === undefined ? '' : code(command),
      ...(typeof time === 'object' ? [time.release, String(time.seconds)] : ['', time ?? '']),
    ];
  });
  return table(['Issue', 'Command', 'Release', 'Seconds'], rows);
}

const legend = table(
  ['Column', 'Meaning'],
  [
    [
      'Status',
      'For each release series, such as 3.5, "since" gives the first release known to be ' +
        'affected, and "fixed in" the first fixed one. Series newer ' +
        'than those listed include the fix.',
    ],
    [
      'Seen in',
      'Releases in which raft-crucible observed the defect. Others may have it too: few releases ' +
        'were tested, and many defects depend on timing.',
    ],
    ['Kubernetes', 'Whether Kubernetes sends the requests involved.'],
    ['Checks', 'The [checks](checks.md) that fail if a run triggers the defect.'],
  ],
);

function methodRow(store: Store, releases: Releases, runs: (minutes: string) => string): string[] {
  const all = (field: 'version' | 'minutes' | 'machine'): readonly string[] =>
    distinct(releases.map((release) => String(release[field])));
  return [
    `${store} ${all('version').join(', ')}`,
    runs(all('minutes').join('/')),
    all('machine').join('; '),
  ];
}

function methodBlocks(etcd: Releases, kine: Releases): readonly string[] {
  return [
    '## How this was measured',
    '"Seen in" combines the following `crucible verify` runs with a few observations from other ' +
      'runs. To repeat the measurement, run `npm run track-record -- --write` in a clone of the ' +
      'repository. That script needs Go to build the releases.',
    table(
      ['Releases', 'Runs per release', 'Machine'],
      [
        methodRow('etcd', etcd, () => 'One default run, and one of the tests that take minutes'),
        methodRow(
          'kine',
          kine,
          (minutes) =>
            `\`--profile kubernetes --minutes ${minutes}\`, once with one server on SQLite and ` +
            'once with two on PostgreSQL',
        ),
      ],
    ),
  ];
}

export function knownDefectsPage(record: Releases): string {
  const releasesOf = (store: Store): Releases => record.filter((one) => one.store === store);
  const [etcd, kine] = [releasesOf('etcd'), releasesOf('kine')];
  const etcdIssues = upstreamIssues.filter(
    (issue) => ![...kineIssues, ...namedDefects].includes(issue),
  );
  const isFixed = (issue: UpstreamIssue): boolean => Boolean(issue.fixedIn?.length);
  return page('Known defects', 'knownDefectsPage', [
    'A report links a finding to an upstream issue when the store, version and symptom match.',
    'A defect applies to every later release until its fix is recorded here. A pre-release, such ' +
      'as the 3.8.0-alpha.0 of the main branch, counts as the release that it leads to.',
    'A check in bold replays a plan that fails on every build with the defect. If it passes, or ' +
      'all [accepted plans](../ci/what-changed.md#accepted-plans) of the defect do, the build ' +
      'lacks the defect. That run attributes no finding to it, and its entry in `known.yaml` ' +
      'accepts nothing.',
    'Most [short tests](checks.md#short-tests) were written for one of these defects. The check ' +
      '`generated-cases` belongs to the [generated tests](../ci/explore.md).',
    legend,
    '## etcd',
    `The status is current as of etcd ${listed(newestReleases)}.`,
    '### Issues without a known fix',
    issueTable(
      etcdIssues.filter((issue) => !isFixed(issue) && !isUnreported(issue)),
      etcd,
    ),
    '### Fixed issues',
    issueTable(etcdIssues.filter(isFixed), etcd),
    '### Defects without an upstream issue',
    'A report names the defects of this table, and `known.yaml` accepts them by those names.',
    issueTable(etcdIssues.filter(isUnreported), etcd),
    'The following defects appear under the signatures of their findings. `known.yaml` also ' +
      'accepts each by its name, which covers every finding with that symptom or those faults.',
    table(
      ['Name', 'Defect', 'Status', 'Checks'],
      namedDefects.map((one) => [code(one.id), one.title, describeVersions(one), checksCell(one)]),
    ),
    'These failures have no single symptom, so each must be accepted when it occurs.',
    unreportedTable('etcd', etcd),
    "### The bugs of etcd's robustness suite",
    "etcd's own robustness suite lists 17 bugs. This table gives the `crucible` command for " +
      'each, and its time on an unmodified binary and a busy machine. For `chaos` that is the ' +
      'median time to the finding, over two to ten seeds. A `verify` command runs a test that ' +
      'was written for its bug. `crashes` and `messages` are searches, but were ' +
      '[tuned on these bugs](../benchmarks.md#crash-points-and-message-faults).',
    robustnessTable(etcd),
    '## kine',
    'kine implements the part of the etcd API that Kubernetes uses, on top of a database such as ' +
      'SQLite or PostgreSQL. kine does not expose its version, so raft-crucible cannot confirm ' +
      'that an issue applies to the version that you run.',
    issueTable(kineIssues, kine),
    'The following defects have not been matched to an upstream issue.',
    unreportedTable('kine', kine),
    '## Other stores',
    't4 is an etcd-compatible store that keeps its data in S3. t4 has no known defects, but ' +
      'it was tested only as a single node, with `--profile kubernetes`.',
    ...methodBlocks(etcd, kine),
  ]);
}
