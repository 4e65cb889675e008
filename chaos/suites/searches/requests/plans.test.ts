import { op } from '../../../../src/history';
import { isRequest } from '../../../plans/format/plan';
import { preconditionsOf } from '../../../plans/execute/sending/preconditions';
import { planOf } from './plans';

const put = op.put('a', '1', { lease: '1' });

it('the plan of a sequence does not grant a lease that the sequence lacked', () => {
  const preconditions = planOf([put], 1).steps.filter(isRequest).flatMap(preconditionsOf);
  expect(preconditions.flatMap(([, requests]) => requests)).toEqual([]);
});

it('the plan of a sequence keeps the id of a lease that it grants', () => {
  const grant = { f: 'leaseGrant', value: { lease: '1', ttlSeconds: 60 } } as const;
  expect(planOf([grant, put], 1).steps.slice(0, 2)).toMatchObject([grant, put]);
});
