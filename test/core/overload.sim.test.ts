/**
 * Proves what a leader does when its links cannot carry the load: which entries it refuses, when it
 * transfers leadership and when it must not, and how it backs off after a transfer.
 */

import { describe, expect, test } from 'vitest';
import { defaultConfig, entrySize } from '../../packages/core/src/index.ts';
import { append, Subject } from './subject.ts';

/**
 * The default link rate, in bytes per ms. At this rate, the leader's queue is limited to 200 kB.
 */
const RATE = 100;
const FAST = 1e6;
const STEP = 50;
const ZEROS = new Uint8Array(defaultConfig.maxEntryBytes);

/** A leader whose two followers answer each message once their link has carried it. */
class Leader {
  subject;
  sent = [];
  refused = 0;
  #queues = [];
  #id = 0;

  constructor({ rates = [RATE, RATE], hasReceipts = true, priority = 0 } = {}) {
    const { configuration } = new Subject().raft;
    const members = configuration.members.map((one) => (one.id === 1 ? { ...one, priority } : one));
    const config = { ...defaultConfig, preVote: false };
    this.subject = new Subject({ config, configuration: { ...configuration, members } });
    Object.assign(this, { rates, hasReceipts, raft: this.subject.raft });
    this.elect();
  }

  elect() {
    this.#queues = [[], []];
    this.subject.step({ type: 'Campaign' });
    this.subject.elect(2);
    for (const id of [2, 3]) this.subject.acknowledge(id, this.raft.log.lastIndex);
  }

  /** Returns whether the write was appended. */
  write(bytes, client = 0) {
    const { lastIndex } = this.raft.log;
    const proposals = [{ id: ++this.#id, data: ZEROS.subarray(0, bytes), client }];
    this.#take(this.subject.step({ type: 'Propose', proposals }));
    return this.raft.log.lastIndex > lastIndex;
  }

  /** Returns the ms that passed until the leader stepped down, or null if it still leads. */
  run(ms, load = () => {}) {
    for (let elapsed = 0; elapsed < ms; elapsed += STEP) {
      load(elapsed);
      this.#take(this.subject.wait(STEP));
      if (this.raft.role !== 'leader') return elapsed;
      for (const from of [2, 3]) this.#carry(from, this.rates[from - 2], this.#queues[from - 2]);
    }
    return null;
  }

  every(interval, bytes) {
    return (elapsed) => elapsed % interval === 0 && this.write(bytes);
  }

  burst(count, bytes) {
    return (elapsed) => elapsed === 0 && Array.from({ length: count }, () => this.write(bytes));
  }

  #take({ messages, replies }) {
    this.refused += replies.filter(({ result }) => result.code === 'UNCOMMITTED_LIMIT').length;
    this.sent = messages;
    for (const rpc of messages.filter(({ type }) => type === 'AppendEntries')) {
      const left = rpc.entries.reduce((sum, entry) => sum + entrySize(entry), 1);
      this.#queues[rpc.to - 2].push({ ...rpc, left });
    }
  }

  #carry(from, rate, queue) {
    let budget = rate * STEP;
    while (queue[0]?.left <= budget) {
      const { left, prevLogIndex, entries, round } = queue.shift();
      budget -= left;
      const matchIndex = prevLogIndex + entries.length;
      const zeros = { rejectedIndex: 0, conflictIndex: 0, conflictTerm: 0, promise: 0 };
      const reply = { success: true, matchIndex, lastIndex: matchIndex, round, ...zeros };
      this.#take(this.subject.hear({ type: 'AppendEntriesReply', from, ...reply }));
    }
    if (queue.length === 0 || rate === 0) return;
    queue[0].left -= budget;
    if (this.hasReceipts) this.#take(this.subject.hear({ type: 'Receipt', from, rate }));
  }
}

describe('the queue', () => {
  function filledWith(bytes) {
    const leader = new Leader();
    leader.write(10_000);
    leader.run(STEP);
    while (leader.write(bytes));
    return leader;
  }

  test.each([100, 20_000, 500_000])(
    'of %i-byte values holds two seconds and two values',
    (bytes) => {
      const { uncommittedBytes } = filledWith(bytes).raft.status();
      expect(uncommittedBytes).toBeGreaterThan(200_000 + bytes);
      expect(uncommittedBytes).toBeLessThan(211_000 + 2 * bytes);
    },
  );

  test.each([
    ['a renewal', 100, 20_000],
    ['a renewal', 100, 500_000],
    ['a medium value', 20_000, 500_000],
    ['the largest value', defaultConfig.maxEntryBytes, 100],
    ['the largest value', defaultConfig.maxEntryBytes, 100_000],
  ])('has room for %s of %i bytes when it is full of %i-byte values', (_, bytes, others) => {
    expect(filledWith(others).write(bytes)).toBe(true);
  });

  test('is not bounded by a rate of minutes ago', () => {
    const leader = filledWith(20_000);
    leader.rates = [FAST, FAST];
    leader.run(120_000);
    expect(leader.burst(100, 20_000)(0)).not.toContain(false);
  });

  test('has room again when it is committed', () => {
    const leader = filledWith(20_000);
    leader.run(500);
    expect(leader.write(20_000)).toBe(true);
  });
});

describe('refused clients', () => {
  /** The second member is silent, so that this leader stays. `bytes` fills its queue. */
  function overloaded(bytes) {
    const leader = new Leader({ rates: [RATE, 0] });
    leader.run(2500);
    leader.write(10_000);
    leader.run(STEP);
    if (bytes !== undefined) while (leader.write(bytes, 1));
    return leader;
  }

  test.each([20_000, 100_000, 500_000])('get their turns at %i bytes each', (bytes) => {
    const leader = overloaded(bytes);
    const admitted = [];
    leader.run(2000 + (20 * bytes) / RATE, () => {
      // Client 1 always asks first, and takes all the room that it gets.
      while (leader.write(bytes, 1)) admitted.push(1);
      for (const client of [2, 3, 4]) if (leader.write(bytes, client)) admitted.push(client);
    });
    for (const client of [1, 2, 3, 4])
      expect(admitted.filter((one) => one === client).length).toBeGreaterThanOrEqual(3);
    expect(leader.raft.status().uncommittedBytes).toBeLessThan(211_000 + 3 * bytes);
  });

  test.each([20_000, 30_000, 46_000])(
    'get equal shares at %i bytes, although each retries only when its own write is committed',
    (bytes) => {
      const leader = overloaded();
      const { log } = leader.raft;
      const owners = new Map();
      const write = (client) => leader.write(bytes, client) && owners.set(log.lastIndex, client);
      while (write(1));
      const committed = [];
      leader.run((100 * bytes) / RATE, (elapsed) => {
        for (const [index, client] of [...owners]) {
          if (index > leader.raft.commitIndex) break;
          owners.delete(index);
          committed.push(client);
          write(client);
          write(client);
        }
        // A client without a queued write retries after its backoff.
        for (const client of [1, 2])
          if (elapsed % 300 === 0 && ![...owners.values()].includes(client)) write(client);
      });
      const late = committed.slice(-48);
      expect(late).toHaveLength(48);
      for (const client of [1, 2])
        expect(late.filter((one) => one === client).length).toBeGreaterThanOrEqual(18);
    },
  );

  test.each([
    ['soon, although the writes after a retry get in at once', 200, null],
    ['while larger values of a third client lengthen the queue', 800, 100_000],
  ])('reach equal shares %s', (_, length, largeBytes) => {
    const bytes = 12_000;
    const leader = overloaded();
    const { log } = leader.raft;
    const queue = [];
    const write = (client) =>
      leader.write(bytes, client) && queue.push({ client, index: log.lastIndex });
    while (write(1));
    const keepAlives = new Map();
    const committed = [];
    leader.run((length * bytes) / RATE, () => {
      const { commitIndex } = leader.raft;
      if (largeBytes !== null) while (leader.write(largeBytes, 3));
      while (queue[0]?.index <= commitIndex) {
        const { client } = queue.shift();
        committed.push(client);
        write(client);
        write(client);
      }
      // A client without a queued write retries once its keep-alive has passed through the queue.
      for (const client of [1, 2]) {
        if (queue.some((one) => one.client === client)) continue;
        if (!keepAlives.has(client)) {
          leader.write(20, client);
          keepAlives.set(client, log.lastIndex);
        } else if (keepAlives.get(client) <= commitIndex) {
          keepAlives.delete(client);
          write(client);
        }
      }
    });
    const late = committed.slice(-120);
    for (const client of [1, 2])
      expect(late.filter((one) => one === client).length).toBeGreaterThanOrEqual(50);
  });

  test.each([
    ['once their retry is committed', 0, null],
    ['through the write of another client', 0, 3],
    ['with a write long after their retry', 5000, 2],
  ])('hold no share %s', (_, ms, writer) => {
    const leader = overloaded(20_000);
    const { raft } = leader;
    const queued = () => raft.status().uncommittedBytes;
    const keepBusy = () => queued() < 130_000 && leader.write(20_000, 1);
    expect(leader.write(600, 2)).toBe(false);
    while (!leader.write(600, 2)) leader.run(STEP);
    const retry = raft.log.lastIndex;
    while (raft.commitIndex < retry) leader.run(STEP, keepBusy);
    leader.run(ms, keepBusy);
    if (writer !== null) expect(leader.write(600, writer)).toBe(true);
    while (leader.write(20_000, 1));
    expect(queued()).toBeGreaterThan(200_000);
  });

  test('that write little leave the rest of the queue to one that writes much', () => {
    const leader = overloaded(20_000);
    leader.run(5000, (elapsed) => {
      leader.write(600, 2 + elapsed);
      while (leader.write(20_000, 1));
    });
    expect(leader.raft.status().uncommittedBytes).toBeGreaterThan(130_000);
  });

  test('that do not return leave the links busy, and soon hold no room', () => {
    const leader = overloaded(20_000);
    for (let client = 2; client < 50; client += 1) expect(leader.write(20_000, client)).toBe(false);
    const queued = [];
    leader.run(5000, () => {
      while (leader.write(20_000, 1));
      queued.push(leader.raft.status().uncommittedBytes);
    });
    expect(Math.min(...queued)).toBeGreaterThan(40_000);
    expect(queued.at(-1)).toBeGreaterThan(200_000);
  });
});

describe('a leader hands over', () => {
  test('before a small write has waited for four timeouts behind large values', () => {
    const leader = new Leader();
    expect(leader.run(60_000, leader.every(2500, 400_000))).toBeLessThan(3500);
  });

  test('as soon, if two large values fill its queue and it refuses the next', () => {
    const leader = new Leader();
    leader.write(500_000);
    const took = leader.run(60_000, leader.every(2500, 500_000));
    expect(took).toBeLessThan(3500);
    expect(leader.refused).toBe(1);
  });

  test('as soon, if only the admitted and the refused writes together exceed its links', () => {
    const leader = new Leader();
    leader.write(500_000);
    const took = leader.run(60_000, (elapsed) => {
      if (elapsed === 1500) for (let i = 0; i < 5; i += 1) leader.write(50_000);
      leader.write(elapsed === 2000 ? 200_000 : 100);
    });
    expect(took).toBeLessThan(3500);
    expect(leader.refused).toBe(1);
  });

  test.each([
    [20_000, 100],
    [500_000, 2000],
  ])('within five timeouts and two entries, with %i bytes every %i ms', (bytes, interval) => {
    const leader = new Leader();
    const took = leader.run(60_000, leader.every(interval, bytes));
    expect(took).toBeGreaterThan(3000);
    expect(took).toBeLessThan(5000 + (2 * bytes) / RATE);
    expect(leader.sent).toMatchObject([{ type: 'TimeoutNow', to: 2 }]);
  });

  test('also if one burst would block it for long', () => {
    const leader = new Leader();
    expect(leader.run(5000, leader.burst(200, 20_000))).not.toBeNull();
  });

  test('also if its messages are too small for receipts', () => {
    const leader = new Leader({ hasReceipts: false });
    expect(leader.run(30_000, leader.every(STEP, 8000))).not.toBeNull();
    expect(leader.raft.status().reason).toBe('its links cannot carry the load');
  });

  test('also if refused clients let its queue run empty before they retry', () => {
    const leader = new Leader();
    const bursts = (elapsed) => {
      if (elapsed === 0) leader.write(20_000);
      if (elapsed % 2800 === STEP) while (leader.write(20_000));
    };
    expect(leader.run(10_000, bursts)).not.toBeNull();
  });
});

describe('a leader stays and refuses nothing', () => {
  const besideSmall = (leader) => (elapsed) => leader.write(elapsed === 1000 ? 4_000_000 : 100);
  const inTurn = (leader) => () => leader.raft.status().uncommittedBytes || leader.write(500_000);
  const twoInTurn = (leader) => () =>
    leader.raft.status().uncommittedBytes > 600_000 || leader.write(500_000);
  /** Four clients have unequal numbers of callers, whose writes together just fill the queue. */
  const unequal = (leader) => {
    const callers = [1, 1, 1, 1, 2, 2, 2, 2, 3, 3, 4].map((client) => ({ client, index: 0 }));
    return () => {
      for (const caller of callers)
        if (caller.index <= leader.raft.commitIndex && leader.write(20_000, caller.client))
          caller.index = leader.raft.log.lastIndex;
    };
  };
  test.each([
    ['with unequal clients that all fit into its queue', [RATE, RATE], unequal],
    ['at 90 % of what its links carry', [RATE, RATE], (leader) => leader.every(5000, 450_000)],
    ['with one large value amid small ones', [RATE, RATE], besideSmall],
    ['with large values one after the other', [RATE, RATE], inTurn],
    [
      'with a large value beside 60 % of load',
      [RATE, RATE],
      (leader) => (elapsed) => leader.write(elapsed === 1000 ? 300_000 : 3000),
    ],
    ['with two writers that wait for their replies', [RATE, RATE], twoInTurn],
    ['with a burst of three large values', [RATE, RATE], (leader) => leader.burst(3, 200_000)],
    ['with a burst of five seconds', [RATE, RATE], (leader) => leader.burst(25, 20_000)],
    ['with a slow minority', [RATE, FAST], (leader) => leader.every(1000, 500_000)],
  ])('%s', (_, rates, load) => {
    const leader = new Leader({ rates });
    expect([leader.run(60_000, load(leader)), leader.refused]).toEqual([null, 0]);
  });
});

test.each([
  [500_000, 0],
  [250_000, 1200],
])(
  'a leader stays however often a third value of %i bytes is retried after %i ms',
  (bytes, from) => {
    const leader = new Leader();
    leader.write(10_000);
    leader.run(3 * STEP);
    let left = 3;
    const retry = (elapsed) => {
      while (left > (elapsed < from ? 1 : 0) && leader.write(bytes)) left -= 1;
    };
    expect([leader.run(30_000, retry), left]).toEqual([null, 0]);
    expect(leader.refused).toBeGreaterThan(20);
  },
);

test('a leader without which there is no majority stays, and refuses', () => {
  const leader = new Leader({ rates: [RATE, 0] });
  expect(leader.run(30_000, leader.every(100, 20_000))).toBeNull();
  expect(leader.refused).toBeGreaterThan(0);
});

test('a leader that must go passes over a preferred member that has declined', () => {
  const { subject } = new Leader({ priority: -1 });
  const transfer = (id) => subject.step({ type: 'TransferLeadership', id, target: 0 }).messages;
  expect(transfer(1)).toMatchObject([{ type: 'TimeoutNow', to: 2 }]);
  subject.hear({ type: 'TimeoutNowReply', from: 2, reason: 'NOT_READY' });
  expect(transfer(2)).toMatchObject([{ type: 'TimeoutNow', to: 3 }]);
});

test('a member that has declined still comes before one that lacks committed entries', () => {
  const leader = new Leader({ priority: -1 });
  const { subject, raft } = leader;
  const transfer = (id) => subject.step({ type: 'TransferLeadership', id, target: 0 }).messages;
  leader.write(10);
  subject.acknowledge(2, raft.log.lastIndex);
  transfer(8);
  subject.hear({ type: 'TimeoutNowReply', from: 2, reason: 'NOT_READY' });
  expect(transfer(9)).toMatchObject([{ type: 'TimeoutNow', to: 2 }]);
});

describe('after a handover', () => {
  function handedOver(options) {
    const leader = new Leader(options);
    expect(leader.run(10_000, leader.every(100, 20_000))).not.toBeNull();
    return leader;
  }

  test('it campaigns only if the others elect nobody', () => {
    const { subject, raft } = handedOver();
    const roles = [1, 2, 3].map(() => subject.wait(2000) && raft.role);
    expect(roles).toEqual(['follower', 'follower', 'candidate']);
  });

  test.each([
    [1, 0, 'follower'],
    [1, 120_000, 'candidate'],
    [0, 0, 'candidate'],
  ])('with priority %i, TimeoutNow after %i ms leaves it a %s', (priority, ms, role) => {
    const { subject, raft } = handedOver({ priority });
    subject.now += ms;
    subject.ask(append([1, 1], [], { term: 2 }));
    subject.ask({ type: 'TimeoutNow' });
    expect(raft.role).toBe(role);
  });

  test('it stays if it leads again, for twice as long each time', () => {
    const leader = handedOver();
    const minutes = [1, 2].map(() => {
      leader.elect();
      return Math.round(leader.run(300_000, leader.every(100, 20_000)) / 60_000);
    });
    expect(minutes).toEqual([2, 4]);
  });
});
