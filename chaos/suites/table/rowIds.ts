/**
 * Maps the title of a row to its stable id (the field `what` in the JSON output). Each id is
 * the row's original title, kept so that rewording a title does not change the output.
 */
export const rowIds: Readonly<Record<string, string>> = {
  'put: ignore_value of a missing key is rejected': 'put: ignore_value of a missing key is refused',
  'put: a binary value': 'put: bytes that are no text',
  'put: an empty key is rejected': 'put: an empty key is refused',
  'range: a prefix, in key order': 'range: a prefix, in the order of keys',
  'range: a future revision is rejected': 'range: a future revision is refused',
  'delete: one key, with the deleted count': 'delete: one key, and how many',
  'compact: drops old revisions, keeps current values':
    'compact: the past below is refused, what is current stays',
  'compact: a future revision is rejected': 'compact: a future revision is refused',
  'else: the failure branch reads the current value': 'else: the other branch, with what is there',
  'a range delete together with a put': 'a deletion of a range beside a write',
  'nested transactions': 'transactions within transactions',
  'two writes of one key are rejected': 'two writes of one key are refused',
  'a client-chosen watch id': 'an id that the client chose',
  'cancel: no events afterwards': 'cancel: nothing comes afterwards',
  'grant with a client-chosen id': 'grant, with an id that the client chose',
  'a duplicate id is rejected': 'an id that is taken is refused',
  'a put with an unknown lease is rejected': 'a put with a lease that does not exist is refused',
  'a renewal restores the full TTL': 'a renewal gives the whole time again',
  'renewing an unknown lease returns TTL 0': 'a renewal of no lease answers 0',
  'a put without a lease detaches the key': 'a put without a lease frees the key',
  'an unrenewed lease expires and deletes its keys':
    'a lease that nobody renews ends, and takes its keys along',
  'lease list': 'the list of leases',
  'member list': 'the list of members',
  'linearizable member list': 'a linearizable list of members',
  'add, list and remove a learner': 'a learner is added, shown and removed',
  'promoting an unknown member is rejected': 'the promotion of no member is refused',
  'status includes the leader': 'the leader in the status',
  'hash of all keys at a revision': 'a hash of all keys at a revision',
  'hash of the database': 'a hash of the database',
  snapshot: 'a snapshot',
  'auth status': 'whether users are asked for',
  'add, list and delete a user': 'users are added, listed and deleted',
  'grant a permission to a role': 'roles get permissions',
};
