/** A member must get its name into the member list soon, even if a proposal is lost. */
import type { Runtime } from '../../../base/runtime/runtime';
import type { Driver } from '../../member/driver';
import { AttributesPublisher } from './attributesPublisher';

const attributes = { id: 2, name: 'm2', clientUrls: ['http://127.0.0.1:2379'] };

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

/** The first `lostCount` proposals get no response, as if the link to the leader was down. */
function startPublisher(lostCount: number) {
  const listed = { id: 2, name: '', clientUrls: [] };
  let proposalCount = 0;
  const propose = (_: unknown, done: () => void) => {
    proposalCount += 1;
    if (proposalCount <= lostCount) return;
    Object.assign(listed, attributes);
    done();
  };
  const after = (ms: number, run: () => void) => {
    const timer = setTimeout(run, ms);
    return { cancel: () => clearTimeout(timer) };
  };
  const driver = { propose, machine: { cluster: { members: [listed] } } } as unknown as Driver;
  const publisher = new AttributesPublisher(driver, { after } as Runtime, attributes);
  publisher.publishIfNeeded();
  return { publisher, listed, proposalCount: () => proposalCount };
}

it('a lost proposal is repeated long before its request would time out', () => {
  const { listed } = startPublisher(1);
  jest.advanceTimersByTime(1_000);
  expect(listed.name).toBe('m2');
});

it('a proposal that was applied is not repeated', () => {
  const { proposalCount } = startPublisher(0);
  jest.advanceTimersByTime(60_000);
  expect([proposalCount(), jest.getTimerCount()]).toEqual([1, 0]);
});

it('a stopped publisher repeats nothing', () => {
  const { publisher, proposalCount } = startPublisher(Infinity);
  publisher.stop();
  expect([proposalCount(), jest.getTimerCount()]).toEqual([1, 0]);
});
