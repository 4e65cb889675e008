// Raft without a log: the leader sends its whole state, which suits a store of a few keys.
// No I/O here. Each method returns what to save, and then what to send and to answer.
const isNewer = (a, b) => a.term > b.term || (a.term === b.term && a.index > b.index);

exports.Replica = class Replica {
  constructor({ id, peers, saved, random }) {
    Object.assign(this, { id, peers, random });
    this.saved = saved ?? { term: 0, vote: null, state: { term: 0, index: 0, data: {} } };
    this.majority = Math.floor((peers.length + 1) / 2) + 1;
    this.follow(undefined);
  }

  follow(leader) {
    Object.assign(this, { leader, votes: undefined, waiting: [] });
    this.ticksLeft = 8 + Math.floor(this.random() * 8);
  }

  save(changes) {
    this.saved = { ...this.saved, ...changes };
  }

  send(type, receivers = this.peers) {
    const message = { type, term: this.saved.term, state: this.saved.state };
    return { saved: this.saved, messages: receivers.map((to) => ({ to, message })) };
  }

  tick() {
    if (this.leader === this.id) return this.send('copy');
    if (--this.ticksLeft > 0) return undefined;
    this.follow(undefined);
    this.save({ term: this.saved.term + 1, vote: this.id });
    this.votes = new Set([this.id]);
    return this.send('elect');
  }

  // Reads wait for a majority too: this leader may have been deposed.
  request({ f, key, value }, id) {
    if (this.leader !== this.id) return { answers: [{ id, refused: 'not the leader' }] };
    const { term, state } = this.saved;
    const data = f === 'put' ? { ...state.data, [key]: value } : state.data;
    const answer = { id, value: f === 'get' ? (data[key] ?? null) : null };
    this.save({ state: { term, index: state.index + 1, data } });
    this.waiting.push({ state: this.saved.state, copies: new Set([this.id]), answer });
    return this.send('copy');
  }

  step({ type, term, state }, from) {
    if (term < this.saved.term) return undefined;
    if (term > this.saved.term) {
      this.save({ term, vote: null });
      this.follow(undefined);
    }
    if (
      type === 'elect' &&
      (this.saved.vote ?? from) === from &&
      !isNewer(this.saved.state, state)
    ) {
      this.save({ vote: from });
      return this.send('vote', [from]);
    }
    if (type === 'vote' && this.votes?.add(from).size >= this.majority) this.follow(this.id);
    if (type === 'copy') {
      this.follow(from);
      if (isNewer(state, this.saved.state)) this.save({ state });
      return this.send('copied', [from]);
    }
    return { saved: this.saved, answers: type === 'copied' ? this.commit(state, from) : [] };
  }

  commit(copied, from) {
    for (const { state, copies } of this.waiting) if (!isNewer(state, copied)) copies.add(from);
    const done = this.waiting.filter(({ copies }) => copies.size >= this.majority);
    this.waiting = this.waiting.slice(done.length);
    return done.map(({ answer }) => answer);
  }
};
