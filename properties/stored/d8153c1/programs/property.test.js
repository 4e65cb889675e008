const fc = require('fast-check');
const { models } = require('raft-crucible');
const { linearizable } = require('raft-crucible/property');

class Store {
  copies = [new Map(), new Map()];
  leader = 0;
  constructor(hop, isSynchronous) {
    Object.assign(this, { hop, isSynchronous });
  }
  async put(key, value) {
    await this.hop('to the leader');
    this.copies[this.leader].set(key, value);
    const copy = () => this.copies[1 - this.leader].set(key, value);
    if (this.isSynchronous) copy();
    else void this.hop('to the backup').then(copy);
  }
  async get(key) {
    await this.hop('read');
    return this.copies[this.leader].get(key) ?? null;
  }
}

const key = fc.constantFrom('x', 'y');
const check = (isSynchronous) =>
  linearizable({
    model: models.kv(),
    operations: { get: key, put: key },
    start: ({ hop }) => new Store(hop, isSynchronous),
    faults: { failover: (store) => void (store.leader = 1 - store.leader) },
    seed: 1,
  });

test('synchronous replication passes', () => check(true));

test('asynchronous replication fails', () =>
  expect(check(false)).rejects.toThrow('not linearizable'));
