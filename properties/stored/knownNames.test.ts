/** The known.yaml files that earlier versions wrote for an etcd release still name its defects. */
import { readFileSync } from 'node:fs';

import { crashSignature } from '../../chaos/checks/crash';
import { situations } from '../../chaos/suite';
import { parseKnownFailures } from '../../reports';
import { issueWithId } from '../../reports/diagnosis/upstream';
import { affects } from '../../reports/diagnosis/upstreamIssue';
import { storedBy, versionsWith } from './testing/versions';

const FILE = 'known-etcd-3.5.0.yaml';

/** Whether a finding of a run on etcd 3.5.0 can have this name. */
function isReportable(name: string): boolean {
  const [, inFunction, line] = /^crash:(.+)@(.+)$/.exec(name) ?? [];
  if (inFunction !== undefined && line !== undefined) {
    const crash = { process: 'm1', exit: 'exit code 2', isPanic: true, function: inFunction, line };
    return crashSignature(crash, 'requests') === name;
  }
  const issue = issueWithId(name);
  if (issue === undefined) return situations.some((situation) => situation.name === name);
  return affects(issue, '3.5.0') && issue.checks.length + (issue.panics?.length ?? 0) > 0;
}

it.each(versionsWith(FILE))(`every entry of ${FILE} can still match a finding: %s`, (version) => {
  const known = parseKnownFailures(readFileSync(storedBy(version, FILE), 'utf8'));
  expect(known.length).toBeGreaterThan(40);
  expect(known.map(({ finding }) => finding!).filter((name) => !isReportable(name))).toEqual([]);
});

it.each(['etcd-io/etcd#1', 'etcd-io/etcd#22376', 'a-renamed-situation'])(
  'a name that no finding on etcd 3.5.0 has is detected: %s',
  (name) => expect(isReportable(name)).toBe(false),
);
