/**
 * How upstream issues show in the findings of `explore`. This only names a defect after it has been
 * found and shrunk; the search never reads it. A finding's traits are its symptom, and the features
 * and options that its plan needs.
 */
import type { Symptom } from './upstreamIssue';

const CHECK = 'generated-cases';

const having = (...traits: readonly string[]): Symptom => ({ check: CHECK, traits });
const ofKind = (kinds: readonly string[], ...traits: readonly string[]): Symptom => ({
  check: CHECK,
  kinds,
  traits,
});
const perhaps = (symptom: Symptom): Symptom => ({ ...symptom, isAmbiguous: true });
const unchecked = (request: string, ...traits: readonly string[]): Symptom =>
  having(`served despite permissions of ${request}`, ...traits);
/** Only its panic identifies a crash. */
const crash = ofKind([]);

/** A transaction that deletes an open-ended range and puts a key in it. etcd fails to reject it. */
export const overlapTraits = ['txn: delete to the end', 'txn: put'];

const needNoKeys = [
  'compact',
  'leaseGrant',
  'leaseKeepAlive',
  'leaseLeases',
  'memberList',
  'status',
  'alarmList',
  'alarmRaise',
  'alarmDisarm',
];

export const generatedSymptoms: Readonly<Record<string, readonly Symptom[]>> = {
  'etcd-io/etcd#18667': [
    having('diverged keys', 'txn', 'history'),
    having('diverged keys', 'txn', 'auth'),
  ],
  'etcd-io/etcd#13766': [
    perhaps(ofKind(['diverged', 'missing'], 'load', 'kill', 'several members')),
  ],
  'etcd-io/etcd#14370': [having('missing writes', 'kill')],
  'etcd-io/etcd#14685': [
    ofKind(['diverged', 'counting'], 'defragment', 'kill'),
    having('changed keys', 'defragment', 'kill'),
  ],
  'etcd-io/etcd#22376': [
    crash,
    // A member that restarts before the key is read does not crash, but has lost the key.
    ...['kill', 'stop', 'power'].flatMap((restart) =>
      ['kvs of range', 'missing writes', 'diverged keys'].map((symptom) =>
        having(symptom, ...overlapTraits, 'compact', restart),
      ),
    ),
  ],
  'etcd-io/etcd#14102': [perhaps(having('damaged data'))],
  'etcd-io/etcd#22327': [having('field Maintenance.header')],
  'etcd-io/etcd#22445': [crash, ofKind(['duplicates'], ...overlapTraits)],
  'etcd-io/etcd#13554': [crash],
  'etcd-io/etcd#14110': [crash],
  'etcd-io/etcd#13172': [having('no expiry', 'auth'), having('no valid token', '--snapshot-count')],
  'etcd-io/etcd#13435': [having('rejected for lack of space of txn', 'quota')],
  'etcd-io/etcd#15220': [ofKind(['progress', 'regress'])],
  'etcd-io/etcd#15271': [ofKind(['duplicates'], 'snapshot')],
  'etcd-io/etcd#20221': [ofKind(['wrongStart'], 'snapshot')],
  'etcd-io/etcd#18089': [perhaps(ofKind(['missed', 'stalled'], 'compaction'))],
  'etcd-io/etcd#22209': ['range', 'txn'].map((f) => having(`lease of a keys-only range of ${f}`)),
  'etcd-io/etcd#22134': [having('served despite NOSPACE of txn', 'nesting')],
  'etcd-io/etcd#21694': [having('member list', 'update')],
  'etcd-io/etcd#21845': [
    having('response of roleGet', 'grantPermission'),
    ...['range', 'rangeStream', 'put', 'delete', 'txn', 'watch'].map((request) =>
      perhaps(unchecked(request, 'as a user', 'replaced permission')),
    ),
  ],
  'etcd-io/etcd#22386': ['NOSPACE', 'quota'].map((cause) => ofKind(['unauthorized'], cause)),
  'etcd-io/etcd#14571': [ofKind(['unauthorized', 'wrongly-denied'], 'snapshot')],
  'GHSA-rfx7-8w68-q57q': [unchecked('txn', 'nesting')],
  'GHSA-x35m-3gp4-4fh5': ['prevKv', 'lease'].map((option) =>
    unchecked('txn', `txn: put with ${option}`),
  ),
  'GHSA-xg4h-6gfc-h4m8': [unchecked('watch', 'watch to the end')],
  'GHSA-3p4g-rcw5-8298': [unchecked('leaseTimeToLive', 'as a user')],
  'GHSA-q8m4-xhhv-38mg': [
    ...needNoKeys.map((request) => unchecked(request)),
    ...['leaseRevoke', 'leaseTimeToLive'].map((request) => unchecked(request, 'without a login')),
  ],
};
