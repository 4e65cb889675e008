const fc = require('fast-check');
const { models } = require('raft-crucible');
const { linearizable } = require('raft-crucible/property');
const { Replica } = require('../../da00c96/programs/replica');

const key = fc.constantFrom('x', 'y');

// Adds the log and the commit index that nodes.raft asks for.
class WithLog extends Replica {
  committed = 0;

  save(changes) {
    const { state } = changes;
    if (state) state.log ??= [...(this.saved.state.log ?? []), { term: state.term }];
    super.save(changes);
  }

  commit(copied, from) {
    const { waiting } = this;
    const answers = super.commit(copied, from);
    if (answers.length > 0) this.committed = waiting[answers.length - 1].state.index;
    return answers;
  }
}

const raft = {
  stateOf: ({ id, leader, committed, saved: { term, vote, state } }) => {
    return { term, vote, isLeader: leader === id, log: state.log ?? [], committed };
  },
  promiseOf: ({ type, term, state }) => {
    if (type === 'elect') return { type: 'campaign', term };
    if (type === 'vote') return { type, term };
    if (type === 'copied' && state.term === term) return { type: 'ack', term, index: state.index };
  },
};
const check = (Node) =>
  linearizable({
    model: models.kv(),
    operations: { get: key, put: key },
    nodes: { count: 3, start: (self) => new Node(self), raft },
    numRuns: 50,
    seed: 1,
  });

test('correct nodes pass the checks of nodes.raft', () => check(WithLog));

test('a node that forgets its vote fails them', async () => {
  class Forgetful extends WithLog {
    constructor(self) {
      super(self);
      this.save({ vote: null });
    }
  }
  await expect(check(Forgetful)).rejects.toThrow(/vote/);
});
