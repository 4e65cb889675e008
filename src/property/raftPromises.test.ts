/** Pairs each way to break a promise with a similar run that Raft allows. */

import type { RaftPromise, RaftState } from '.';
import { ClusterEvents } from './clusterEvents';
import { RaftPromises } from './raftPromises';

type Step = (promises: RaftPromises) => void;
type Fields = Partial<RaftState>;

function all(...steps: readonly Step[]): Step {
  return (promises) => steps.forEach((step) => step(promises));
}

function follows(id: number, term: number, terms: readonly number[], fields?: Fields): Step {
  const log = terms.map((term) => ({ term }));
  return (promises) =>
    promises.observe({ id, term, log, isLeader: false, committed: 0, ...fields });
}

const leads: typeof follows = (id, term, terms, fields) =>
  follows(id, term, terms, { ...fields, isLeader: true });
const restarts: typeof follows = (id, ...state) =>
  all((promises) => promises.started(id), follows(id, ...state));

function sends(from: number, to: number, promise: RaftPromise): Step {
  return (promises) => promises.sent(from, to, promise);
}

const delivers: typeof sends = (from, to, promise) => (promises) =>
  promises.sent(from, to, promise)();
const votes = (from: number, to: number, term: number): Step =>
  delivers(from, to, { type: 'vote', term });
const acks = (from: number, to: number, term: number, index: number): Step =>
  delivers(from, to, { type: 'ack', term, index });

function campaigns(id: number, term: number, terms: readonly number[]): Step {
  return all(follows(id, term, terms), sends(id, 1, { type: 'campaign', term }));
}

/** Node 0 serves a read, after the steps that happen while it waits. */
function reads(...meanwhile: readonly Step[]): Step {
  return (promises) => {
    const serve = promises.beginRead(0);
    all(...meanwhile)(promises);
    serve();
  };
}

function violationsOf(...steps: readonly Step[]): readonly string[] {
  const violations: string[] = [];
  all(...steps)(new RaftPromises([0, 1, 2], new ClusterEvents(), (text) => violations.push(text)));
  return violations;
}

const committed = { committed: 1 };
const joint = { voters: [0, 1], oldVoters: [0, 2] };
const voted = all(follows(1, 1, []), votes(1, 0, 1));
const elected = all(voted, leads(0, 1, [1]));
const acked = all(elected, follows(1, 1, [1]), acks(1, 0, 1, 1));
const inherited = all(follows(1, 2, [1]), votes(1, 0, 2), leads(0, 2, [1, 2]));
const established = all(follows(1, 2, [1, 2]), acks(1, 0, 2, 2));
const succeeded = all(follows(1, 2, [1]), votes(1, 2, 2), leads(2, 2, [1, 2]));
const overtaken = all(
  succeeded,
  follows(1, 2, [1, 2]),
  acks(1, 2, 2, 2),
  leads(2, 2, [1, 2], { committed: 2 }),
);

const cases: readonly (readonly [message: string, before: Step, bad: Step, good: Step])[] = [
  ['has already voted for node 0', voted, votes(1, 2, 1), votes(1, 0, 1)],
  [
    'node 0 votes for node 2 in term 1, but',
    elected,
    votes(0, 2, 1),
    all(campaigns(2, 1, []), restarts(2, 1, [], { vote: null }), follows(2, 1, []), votes(2, 0, 1)),
  ],
  [
    'has forgotten its vote',
    voted,
    restarts(1, 1, [], { vote: null }),
    restarts(1, 2, [], { vote: null }),
  ],
  [
    'is in term 1, after using term 2',
    campaigns(0, 2, []),
    restarts(0, 1, []),
    all(follows(0, 3, []), acks(0, 1, 3, 0), restarts(0, 2, [])),
  ],
  ['is in term 2, after using term 3', follows(0, 3, []), follows(0, 2, []), restarts(0, 2, [])],
  [
    'whose log is behind: it ends with entry 2 of term 1',
    campaigns(0, 3, [1, 1]),
    all(follows(1, 3, [2]), votes(1, 0, 3)),
    all(follows(1, 3, [1, 1]), votes(1, 0, 3)),
  ],
  [
    'whose log is behind: it ends with entry 0',
    all(campaigns(0, 1, []), follows(2, 1, [1])),
    votes(2, 0, 1),
    all(elected, votes(2, 0, 1)),
  ],
  [
    'has received 1 of 3 votes',
    all(follows(1, 1, []), sends(1, 0, { type: 'vote', term: 1 })),
    leads(0, 1, []),
    elected,
  ],
  [
    'has received 2 of 4 votes',
    voted,
    leads(0, 1, [], { voters: [0, 1, 2, 3] }),
    leads(0, 1, [], { voters: [0, 1, 3] }),
  ],
  ['has removed entries from its own log', acked, leads(0, 1, []), leads(0, 1, [], { dropped: 1 })],
  [
    "does not have the leader's entry",
    inherited,
    all(follows(1, 2, [1, 1]), acks(1, 0, 2, 2)),
    established,
  ],
  [
    'acknowledges entry 2 to node 0 in term 1',
    all(acked, follows(0, 2, [1]), votes(0, 2, 2), leads(2, 2, [1, 2])),
    acks(1, 0, 1, 2),
    all(follows(1, 1, [1, 2]), acks(1, 0, 1, 2), follows(1, 2, [1, 2])),
  ],
  ['that node does not lead this term', acked, acks(1, 2, 1, 1), acks(1, 2, 1, 0)],
  ['node 1 has lost entry 1', acked, restarts(1, 1, []), restarts(1, 1, [], { dropped: 1 })],
  [
    'has lost entry 1, which it acknowledged',
    all(
      acked,
      follows(1, 1, [1, 1]),
      acks(1, 0, 1, 2),
      follows(0, 2, [1]),
      votes(0, 2, 2),
      leads(2, 2, [1]),
    ),
    follows(1, 2, []),
    follows(1, 2, [1, 2]),
  ],
  [
    'has lost entry 1, which it committed',
    acked,
    all(leads(0, 1, [1], committed), restarts(0, 1, [])),
    all(follows(2, 1, [1]), acks(2, 0, 1, 1), leads(0, 1, [1], committed), restarts(0, 1, [])),
  ],
  [
    'node 0 treats entry 1 as committed',
    elected,
    leads(0, 1, [1], committed),
    leads(0, 1, [1], { ...committed, voters: [0] }),
  ],
  [
    'node 1 treats entry 2 as committed',
    acked,
    follows(1, 1, [1, 1], { applied: 2 }),
    follows(1, 1, [1, 1], { applied: 1 }),
  ],
  [
    'commit only up to entry 0',
    all(inherited, acks(1, 0, 2, 1)),
    leads(0, 2, [1, 2], committed),
    all(follows(2, 2, [1]), acks(2, 0, 2, 1), leads(0, 2, [1, 2], committed)),
  ],
  [
    'it has received 2 of 2 new and 1 of 2 old votes',
    voted,
    leads(0, 1, [1], joint),
    all(follows(2, 1, []), votes(2, 0, 1), leads(0, 1, [1], joint)),
  ],
  [
    'node 0 treats entry 2 as committed',
    all(acked, leads(0, 1, [1, 1], joint), follows(1, 1, [1, 1]), acks(1, 0, 1, 2)),
    leads(0, 1, [1, 1], { ...joint, committed: 2 }),
    all(follows(2, 1, [1, 1]), acks(2, 0, 1, 2), leads(0, 1, [1, 1], { ...joint, committed: 2 })),
  ],
  [
    'but no majority has confirmed that',
    all(acked, follows(2, 1, []), leads(0, 1, [1], { ...joint, confirmsReads: true })),
    reads(acks(1, 0, 1, 0)),
    reads(acks(1, 0, 1, 0), acks(2, 0, 1, 0)),
  ],
  ['falls from 1 to 0', follows(0, 1, [1], committed), follows(0, 1, [1]), restarts(0, 1, [1])],
  ['before it has committed an entry of that term', inherited, reads(), reads(established)],
  [
    'no majority has confirmed',
    all(acked, leads(0, 1, [1], { confirmsReads: true })),
    (promises) => reads(promises.sent(1, 0))(promises),
    reads(acks(1, 0, 1, 0)),
  ],
  ['term 2 had committed before it arrived', acked, all(overtaken, reads()), reads(overtaken)],
];

it.each(cases)(
  'a valid run passes, and a similar one fails with: %s',
  (message, before, bad, good) => {
    expect(violationsOf(before, bad)[0]).toContain(message);
    expect(violationsOf(before, good)).toEqual([]);
  },
);

it('a malformed promise is a mistake in the test', () => {
  const ack = { type: 'ack', term: 1 } as RaftPromise;
  expect(() => violationsOf(elected, sends(1, 0, ack))).toThrow('an integer "index"');
});
