import { calmOptions, type NetworkPlan } from '../plan/plan';
import { prng } from '../plan/prng';
import { Scheduler } from './scheduler';
import { SimNetwork, type DropReason, type NetworkObserver } from './simNetwork';
import type { PeerMessage, SnapshotAck } from '../../reference/transport/transport';

const ack = (offset: number): SnapshotAck => ({
  kind: 'snapshotAck',
  from: 1,
  to: 2,
  term: 1,
  index: 1,
  offset,
  done: false,
});

class TestNetwork implements NetworkObserver {
  readonly scheduler = new Scheduler();
  readonly network: SimNetwork;
  readonly arrived: number[] = [];
  readonly unreachable: number[] = [];
  readonly counts = { lost: 0, cut: 0, down: 0, unknown: 0, doubled: 0, overtook: 0 };

  constructor(plan: Partial<NetworkPlan> = {}) {
    const options = { ...calmOptions.network, ...plan };
    this.network = new SimNetwork(2, options, this.scheduler, prng('test', 'network'), this);
    this.network.connect(1, {
      deliver: () => undefined,
      unreachable: (peer) => this.unreachable.push(peer),
    });
    this.network.setPeerStatus(1, 2, 'peer');
    this.connectReceiver();
  }

  connectReceiver(): void {
    this.network.connect(2, {
      deliver: (message: PeerMessage) => this.arrived.push((message as SnapshotAck).offset),
      unreachable: () => undefined,
    });
  }

  send(count: number): this {
    for (let i = 0; i < count; i++) this.network.send(1, 2, ack(i));
    return this;
  }

  run(untilUs = Infinity): this {
    while (this.scheduler.nextUs() <= untilUs && this.scheduler.step());
    return this;
  }

  dropped(_message: PeerMessage, reason: DropReason) {
    this.counts[reason]++;
  }
  doubled(): void {
    this.counts.doubled++;
  }
  reached(): void {}
  overtook(): void {
    this.counts.overtook++;
  }
  respondedToStranger(): void {}
  sent(): void {}
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

describe('the simulated network', () => {
  it('preserves message order only on ordered links', () => {
    const ordered = new TestNetwork({ ordered: true }).send(100).run();
    expect(ordered.arrived).toEqual(upTo(100));
    expect(ordered.counts.overtook).toBe(0);
    const unordered = new TestNetwork({ ordered: false }).send(100).run();
    expect([...unordered.arrived].sort((a, b) => a - b)).toEqual(upTo(100));
    expect(unordered.counts.overtook).toBeGreaterThan(0);
  });

  it('loses and duplicates messages at about the configured rates', () => {
    const setup = new TestNetwork({ lossPercent: 20, duplicatePercent: 10 }).send(5_000).run();
    expect(Math.abs(setup.counts.lost - 1_000)).toBeLessThan(100);
    expect(Math.abs(setup.counts.doubled - 400)).toBeLessThan(80);
    expect(setup.arrived.length).toBe(5_000 - setup.counts.lost + setup.counts.doubled);
  });

  it('drops in-flight messages when a link is cut, and reports the peer unreachable', () => {
    const setup = new TestNetwork().send(3);
    setup.network.cut(1, 2);
    setup.run();
    expect(setup.arrived).toEqual([]);
    expect(setup.counts.cut).toBe(3);
    expect(setup.unreachable).toEqual([2]);
  });

  it('restores a link only when all of its overlapping cuts are healed', () => {
    const setup = new TestNetwork();
    setup.network.cut(1, 2);
    setup.network.cut(1, 2);
    setup.network.healLink(1, 2);
    setup.send(1).run();
    expect(setup.arrived).toEqual([]);
    setup.network.healLink(1, 2);
    setup.send(1).run();
    expect(setup.arrived).toEqual([0]);
  });

  it('holds messages back and releases them all at once', () => {
    const setup = new TestNetwork();
    setup.network.hold(1, 2);
    setup.send(5).run();
    expect(setup.arrived).toEqual([]);
    setup.network.release(1, 2);
    setup.run();
    expect(setup.arrived).toEqual(upTo(5));
  });

  it('drops messages to a member that is down', () => {
    const setup = new TestNetwork().send(2);
    setup.network.connect(2, undefined);
    setup.run();
    expect(setup.counts.down).toBe(2);
    setup.connectReceiver();
    setup.send(1).run();
    expect(setup.arrived).toEqual([0]);
  });

  it('delivers a message only if its sender or its receiver knows the other as a peer', () => {
    const setup = new TestNetwork();
    const { network } = setup;
    const isDelivered = (): boolean => setup.send(1).run().arrived.splice(0).length > 0;
    expect(isDelivered()).toBe(true);
    network.setPeerStatus(1, 2, 'stranger');
    expect(isDelivered()).toBe(false);
    expect(setup.unreachable).toEqual([2]);
    network.setPeerStatus(2, 1, 'peer');
    expect(isDelivered()).toBe(true);
    network.setPeerStatus(1, 2, 'left');
    expect(isDelivered()).toBe(false);
    expect(setup.counts.unknown).toBe(2);
  });

  it('delays messages to a slow member until the delay is removed or healed', () => {
    const setup = new TestNetwork({ delayUsMin: 200, delayUsMax: 200 });
    const latencyUs = (): number => {
      const sentUs = setup.scheduler.nowUs;
      setup.send(1).run();
      return setup.scheduler.nowUs - sentUs;
    };
    setup.network.slowDown(2, 50);
    expect(latencyUs()).toBe(50_200);
    setup.network.slowDown(2, 10);
    setup.network.slowDown(2, -50);
    expect(latencyUs()).toBe(10_200);
    setup.network.heal();
    expect(latencyUs()).toBe(200);
  });

  it('stops losing messages once the network is healed', () => {
    const setup = new TestNetwork({ lossPercent: 10 });
    setup.network.disturb(90, 0);
    setup.send(50).run();
    expect(setup.arrived).toEqual([]);
    setup.network.cut(1, 2);
    setup.network.heal();
    setup.send(50).run();
    expect(setup.arrived).toEqual(upTo(50));
  });

  it('delivers intercepted copies of messages a second time when they are released', () => {
    const setup = new TestNetwork();
    const interceptor = { to: 2, type: 'snapshot', copies: true, left: 2 } as const;
    const activeInterceptor = { ...interceptor };
    setup.network.intercept(activeInterceptor);
    setup.send(3).run();
    expect(setup.arrived).toEqual([0, 1, 2]);
    setup.network.releaseCaught(activeInterceptor);
    setup.run();
    expect(setup.arrived).toEqual([0, 1, 2, 0, 1]);
    expect(setup.counts.doubled).toBe(2);
  });
});
