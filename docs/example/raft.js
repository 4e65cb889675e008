// A small Raft in async code, for the `members` of a property test. Reads go through the log.
const { Refused } = require('raft-crucible/property');

const ELECTION_MS = 16;
const HEARTBEAT_MS = 5;

class RaftNode {
  role = 'follower';
  commit = 0;
  values = new Map();
  /** For each entry that this node has proposed, the function that responds to its client. */
  clients = new Map();

  constructor(self, { batchSize, hasNoOp }) {
    const saved = self.disk.read('state') ?? { term: 0, vote: null, log: [] };
    Object.assign(this, { self, batchSize, hasNoOp }, saved);
    this.resetTimer();
    setInterval(() => this.replicate(), HEARTBEAT_MS);
  }

  async request(command) {
    if (this.role !== 'leader') throw new Refused('not the leader');
    const entry = { term: this.term, ...command };
    const response = new Promise((resolve) => this.clients.set(entry, resolve));
    await this.propose(entry);
    return response;
  }

  /** Handles an RPC. The response may grant a vote or acknowledge entries, so it waits for the disk. */
  async handle(request, from) {
    this.learnTerm(request.term);
    const isCurrent = request.term === this.term;
    const isVote = request.type === 'vote';
    const success = isCurrent && (isVote ? this.grantVote(request, from) : this.append(request));
    const response = { term: this.term, success };
    await this.save();
    return response;
  }

  grantVote({ lastIndex, lastTerm }, candidate) {
    const ownTerm = this.termAt(this.log.length);
    const isBehind = lastTerm < ownTerm || (lastTerm === ownTerm && lastIndex < this.log.length);
    if (isBehind || (this.vote ?? candidate) !== candidate) return false;
    this.vote = candidate;
    this.resetTimer();
    return true;
  }

  append({ prevIndex, prevTerm, entries, commit }) {
    this.role = 'follower';
    this.resetTimer();
    if (this.termAt(prevIndex) !== prevTerm) return false;
    // A late message must not remove the entries that have overtaken it.
    const hasNews = entries.some(({ term }, i) => term !== this.termAt(prevIndex + i + 1));
    if (hasNews) this.log = [...this.log.slice(0, prevIndex), ...entries];
    this.apply(Math.min(commit, prevIndex + entries.length));
    return true;
  }

  async campaign() {
    this.resetTimer();
    if (this.role === 'leader') return;
    Object.assign(this, { role: 'candidate', term: this.term + 1, vote: this.self.id });
    const { term, log } = this;
    const request = {
      type: 'vote',
      term,
      lastIndex: log.length,
      lastTerm: this.termAt(log.length),
    };
    await this.save();
    let votes = 1;
    for (const peer of this.self.peers) {
      void this.call(peer, request, (success) => {
        if (success && this.role === 'candidate' && this.isMajority(++votes)) this.lead();
      });
    }
  }

  lead() {
    this.role = 'leader';
    this.matchIndexes = [];
    this.prevIndexes = new Map(this.self.peers.map((peer) => [peer, this.log.length]));
    if (this.hasNoOp) void this.propose({ term: this.term });
    else this.replicate();
  }

  async propose(entry) {
    this.log = [...this.log, entry];
    const index = this.log.length;
    this.replicate();
    await this.save();
    if (this.term === entry.term) this.countCopy(this.self.id, index);
  }

  replicate() {
    if (this.role !== 'leader') return;
    const { term, commit } = this;
    for (const [peer, prevIndex] of this.prevIndexes) {
      const entries = this.log.slice(prevIndex, prevIndex + this.batchSize);
      const prevTerm = this.termAt(prevIndex);
      const request = { type: 'append', term, prevIndex, prevTerm, entries, commit };
      void this.call(peer, request, (success) => {
        this.prevIndexes.set(peer, success ? prevIndex + entries.length : prevIndex - 1);
        if (success) this.countCopy(peer, prevIndex + entries.length);
      });
    }
  }

  countCopy(id, index) {
    this.matchIndexes[id] = Math.max(this.matchIndexes[id] ?? 0, index);
    const copies = this.matchIndexes.filter((match) => match >= index).length;
    if (this.isMajority(copies) && this.termAt(index) === this.term) this.apply(index);
  }

  apply(commit) {
    while (this.commit < commit) {
      const entry = this.log[this.commit++];
      if (entry.f === 'put') this.values.set(entry.key, entry.value);
      this.clients.get(entry)?.(entry.f === 'get' ? this.values.get(entry.key) : null);
    }
  }

  /** Sends an RPC, and ignores a response that comes after its term has ended. */
  async call(peer, request, onResponse) {
    const response = await this.self.call(peer, request, (to) => to.handle(request, this.self.id));
    this.learnTerm(response.term);
    if (this.term === request.term) onResponse(response.success);
  }

  learnTerm(term) {
    if (term > this.term) Object.assign(this, { term, vote: null, role: 'follower' });
  }

  save() {
    this.self.disk.write('state', { term: this.term, vote: this.vote, log: this.log });
    return this.self.disk.sync();
  }

  resetTimer() {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.campaign(), Math.floor(ELECTION_MS * (1 + Math.random())));
  }

  termAt(index) {
    return index === 0 ? 0 : this.log[index - 1]?.term;
  }

  isMajority(count) {
    return 2 * count > this.self.peers.length + 1;
  }
}

module.exports = { RaftNode };
