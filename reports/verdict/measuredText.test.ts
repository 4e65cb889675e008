/** Tests that reports say what control runs showed, and show a crash's request only in private. */
import { findingKinds, findingOf, type Finding } from '../../models';
import type { Controls } from '../../models/controls';
import { failed } from '../result/checkResults';
import { bugReportOf } from '../write/bugReport';
import { chatMessageOf } from '../write/chat';
import { writeJson } from '../write/json';
import { writeJunit } from '../write/junit';
import { writeMarkdown } from '../write/markdown';
import { diagnose } from './diagnose';
import { describeEffect, describeTrigger } from './measuredText';
import { renderDiagnosis } from '../write/screen';
import { reportWith } from './testing';

const crash = { process: 'm1', exit: 'exit code 2', isPanic: true, function: 'main.apply' };
const crashWith = (controls: Controls): Finding =>
  findingOf(findingKinds.crash, { observed: 'm1 crashed', crash, controls });

it.each<[Controls, string]>([
  [{}, ''],
  [
    { outage: { members: 3, crashed: 3, afterRestart: 'crashes' } },
    'It crashed all 3 members. A restart ended in another crash.',
  ],
  [
    { outage: { members: 3, crashed: 1, othersServe: true, afterRestart: 'serves' } },
    'It crashed 1 of 3 members, and the rest kept serving. A restart brought service back.',
  ],
])('the effect of a crash with %j is "%s"', (controls, text) => {
  expect(describeEffect(crashWith(controls))).toBe(text);
});

it('the general meaning of a kind of defect is not given as a measurement', () => {
  const finding = findingOf(findingKinds.stale, { observed: '' });
  expect(describeEffect(finding)).toMatch(/^In general: Clients/);
});

it.each<[Controls, string]>([
  [{ withoutFaults: false }, 'a fault: it did not occur without the faults of its plan'],
  [{ allRequests: { writer: false, root: false } }, ''],
  [
    { allRequests: { anonymous: true } },
    'any client: it needs no login, even if authentication is on',
  ],
  [
    { allRequests: { writer: true } },
    'any client if authentication is off, and otherwise a user with write permission',
  ],
  [
    { allRequests: { writer: false, root: true }, lastRequest: { root: true, anonymous: true } },
    'any client if authentication is off, and otherwise root, but not a user with write ' +
      'permission; the last request can come from a client without a login',
  ],
])('the trigger with %j is "%s"', (controls, text) => {
  expect(describeTrigger(crashWith(controls))).toBe(text);
});

it.each(['etcd', 'reference'])(
  'only private outputs title a crash of %s by its request',
  (name) => {
    const finding = crashWith({ crashRequest: 'sesame', outage: { members: 3, crashed: 3 } });
    const report = {
      ...reportWith(failed({ id: 'alive', title: 'alive' }, {}, finding)),
      target: { name, how: '', version: '3.7.5', memberCount: 3 },
    };
    const cause = diagnose(report)[0]!;
    const screen = renderDiagnosis(report, { colours: false });
    for (const text of [screen, writeJson(report), bugReportOf(cause, report)])
      expect(text).toContain('sesame crashed all 3 members, in main.apply');
    const shared = [writeMarkdown(report), writeJunit(report), chatMessageOf(report)];
    for (const text of [...shared, ...cause.knownYaml, cause.title])
      expect(text).not.toContain('sesame');
  },
);
