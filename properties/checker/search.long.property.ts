/** The general search agrees with brute force, and returns valid linearization orders. */

import fc from 'fast-check';
import { etcd, etcdRegister, kv, register } from '../../models';
import { expectAgreementOn } from './agreement';
import {
  casRequests,
  etcdRequests,
  histories,
  kvRequests,
  rangeResponse,
  smallValue,
  readWriteRequests,
} from './requests';
import { etcdRegisterSubject, etcdSubject, kvSubject, registerSubject } from './sequentialObjects';

/** Options that disable the specialized algorithms, leaving only the general search. */
const searchOnly = { deciders: false };

const casHistories = histories(
  { lengthMax: 9, request: casRequests, wrongOutputs: smallValue, corruptible: ['read'] },
  registerSubject,
);

describe('the linearizability search agrees with brute force', () => {
  test('on registers where a failed cas shows that the value was not the expected one', () => {
    expectAgreementOn(casHistories, register(), 4000, searchOnly);
  });

  test('on registers where a failed cas is ignored', () => {
    expectAgreementOn(casHistories, register({ failedCas: 'nothing' }), 2000, searchOnly);
  });

  test('on registers with only reads and writes', () => {
    const request = readWriteRequests(fc.nat(4));
    const options = { lengthMax: 10, request, wrongOutputs: fc.nat(4), corruptible: ['read'] };
    expectAgreementOn(histories(options, registerSubject), register(), 4000, searchOnly);
  });

  test('on a kv store with appends', () => {
    const garbage = fc.constantFrom('', 'a', 'b', 'ab', 'ba', 'c');
    const options = {
      lengthMax: 10,
      request: kvRequests,
      wrongOutputs: garbage,
      corruptible: ['get'],
    };
    expectAgreementOn(
      histories({ ...options, keys: ['x', 'y'] }, kvSubject),
      kv(),
      3000,
      searchOnly,
    );
  });

  test('on registers with revisions', () => {
    const options = {
      lengthMax: 8,
      request: casRequests,
      wrongOutputs: smallValue,
      corruptible: ['read'],
    };
    const twoKeyHistories = histories({ ...options, keys: ['x', 'y'] }, etcdRegisterSubject);
    expectAgreementOn(twoKeyHistories, etcdRegister(), 2000, searchOnly);
  });

  test('on an etcd store', () => {
    const garbage = fc.constantFrom(
      { kvs: [], count: 0, more: false },
      rangeResponse('a', 2),
      rangeResponse('b', 3),
    );
    const spoils = ['range'];
    const options = {
      lengthMax: 7,
      request: etcdRequests,
      wrongOutputs: garbage,
      corruptible: spoils,
    };
    expectAgreementOn(histories(options, etcdSubject), etcd(), 2000, searchOnly);
  });
});
