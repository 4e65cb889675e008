/** Tests the text form of RPC messages, and that shrinking a message terminates. */
import fc from 'fast-check';
import { describeFields } from '../../../models/etcd/etcdDescribe';
import { plainMessage } from '../../../src/etcd/client';
import { rpcs } from './rpcs';
import { messageTraits, simplerMessages } from './text';

const messageText = (message: object): string => describeFields(plainMessage(message), true);
const messages = fc.oneof(...Object.values(rpcs).map(({ requests }) => requests));

it('a message is printed with only the fields that differ from their defaults', () => {
  const request = {
    key: Buffer.from('a\0', 'latin1'),
    limit: -1n,
    sortOrder: 0,
    keysOnly: true,
    inner: { $case: 'version', value: 2n },
  };
  expect(messageText(request)).toBe(
    '{ key: "a\\u0000", limit: -1, keysOnly: true, inner: { version: 2 } }',
  );
  expect(messageText({ key: Buffer.alloc(0), list: [] })).toBe('{}');
});

it('simplifying an RPC message changes it, and never adds an unusual field value', () => {
  fc.assert(
    fc.property(messages, (message) => {
      const traits = new Set(messageTraits(message, ''));
      for (const simpler of simplerMessages(message)) {
        expect(messageText(simpler)).not.toBe(messageText(message));
        expect(messageTraits(simpler, '').filter((trait) => !traits.has(trait))).toEqual([]);
      }
    }),
    { numRuns: 300 },
  );
});

it('repeatedly simplifying an RPC message always terminates', () => {
  fc.assert(
    fc.property(messages, (message) => {
      let current = message;
      for (let steps = 0; simplerMessages(current).length > 0; steps += 1) {
        expect(steps).toBeLessThan(500);
        current = simplerMessages(current)[0]!;
      }
    }),
    { numRuns: 200 },
  );
});
