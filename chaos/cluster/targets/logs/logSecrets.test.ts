/** Tests that no cut of a log exposes a part of a secret, and that masking changes no crash. */
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { candidateIssues } from '../../../../reports/defects/upstream';
import { MIB } from '../../../../src/base/helpers/sizes';
import { maskFile } from '../../../../src/base/runtime/secretFiles';
import { noteVariables, withoutSecrets } from '../../../../src/base/runtime/secrets';
import { crashFinding, crashOf, isSameLocation, panicFields } from '../../../stage/checks/crash';
import { observedCrash } from '../../../stage/script/script';
import { superviseLog } from './logFiles';
import { endOfLog, fileTail } from '../processes/memberProcess';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-log-secrets-'));
const FILE = join(DIRECTORY, 'm1.log');
const [START, END] = ['MadeUpStart', '7MadeUpEnd'];

beforeAll(() => noteVariables({ PLAIN: START + END }));
afterEach(() => jest.restoreAllMocks());
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

describe('no part of a secret remains', () => {
  it('in a tail that begins inside a long line', () => {
    writeFileSync(FILE, `password ${START}${END} rejected`);
    expect(fileTail(FILE, `${END} rejected`.length)).not.toContain('MadeUp');
  });

  it.each([
    ['many lines', `${'retrying\n'.repeat(MIB / 8)}${START}`, `${END}\n`],
    ['lines whose writes were lost', `${'retrying\n'.repeat(MIB / 8)}re`, `${END}\n`],
    ['one line', `${'x'.repeat(MIB)}${START}${END.padEnd(MIB / 16)}`, '\n'],
  ])('after a log of %s was cut while the store wrote', (_, before, after) => {
    jest.replaceProperty(process, 'env', { CRUCIBLE_LOG_MIB: '1' });
    writeFileSync(FILE, before);
    superviseLog(FILE)[Symbol.dispose]();
    appendFileSync(FILE, `${after}the next line\n`);
    maskFile(FILE);
    const log = readFileSync(FILE, 'utf8');
    expect(log.match(/MadeUp\w*/g)).toBeNull();
    expect(log).toContain('the next line');
    writeFileSync(FILE, '');
    superviseLog(FILE)[Symbol.dispose]();
  });
});

function findingIn(log: string) {
  writeFileSync(FILE, log);
  const exit = { member: 'm1', exitCode: 2, signal: null, logTail: endOfLog(FILE) };
  return crashFinding(crashOf(exit), 'explore');
}

it.each([
  ['function', 'etcdserver', 'panic: a\n\ngoroutine 1 [running]:\netcdserver.f()\n\ta.go:1\n'],
  ['message', 'connection', 'panic: no connection\n'],
])("a variable whose value is in a panic's %s does not change the crash", (_, value, log) => {
  const before = findingIn(log);
  noteVariables({ WORD: value });
  const after = findingIn(log);
  expect(after.signature).toBe(before.signature);
  expect(panicFields(after.crash!)).toEqual(panicFields(before.crash!));
});

it('a masked panic message still matches its upstream issue', () => {
  const log = 'panic: failed to open snapshot backend\n';
  const issues = candidateIssues('alive', findingIn(log));
  expect(issues).not.toEqual([]);
  noteVariables({ WORD: 'snapshot backend' });
  const finding = findingIn(log);
  const crash = { ...finding.crash!, reason: withoutSecrets(finding.crash!.reason!) };
  expect(candidateIssues('alive', { ...finding, crash })).toEqual(issues);
});

it('the signature, the plan and the script of a crash hold no secret of its message', () => {
  const { signature, title, observed, crash } = findingIn(`panic: wrong: ${START}${END}\n`);
  const outputs = [signature, title, observed, panicFields(crash!), observedCrash(crash!)];
  expect(JSON.stringify(outputs)).not.toContain('MadeUp');
});

it('a crash repeats that of an older stored plan, which holds the message', () => {
  const { crash } = findingIn('panic: index 7 is missing\n');
  expect(isSameLocation({ reason: 'panic: index 9 is missing' }, crash!)).toBe(true);
  expect(isSameLocation({ reason: 'panic: other' }, crash!)).toBe(false);
});
