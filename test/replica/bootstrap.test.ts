/**
 * Proves for bootstrap from flags: no member votes or acknowledges before every other initial
 * member has bound it to its disk, and a replacement for a lost disk never completes bootstrap
 * (swarm seed 558). fast-check draws message loss, reordering, restarts and one lost disk.
 */

import * as fc from 'fast-check';
import { firstConfiguration } from 'seedraft/core';
import { describe, expect, test } from 'vitest';
import type { Meet, MemberMessage, RecoveredMember } from '../../packages/replica/src/index.ts';
import { Bootstrap } from '../../packages/replica/src/membership/bootstrap.ts';
import { incarnationOf, TestCluster } from './cluster.ts';

const SPACING = 10;

/**
 * An initial member whose disk holds one configuration. The test decides when a write completes.
 */
class BootstrapMember {
  readonly id: number;
  incarnation: string;
  disk: RecoveredMember['core']['configuration'];
  founding!: Bootstrap;
  writing: RecoveredMember['core']['configuration'] | null = null;
  readonly #send: (message: Meet, incarnation: string) => void;

  constructor(
    id: number,
    members: number,
    send: (message: Meet, incarnation: string) => void,
    generation = 0,
  ) {
    this.id = id;
    this.incarnation = incarnationOf(id + 100 * generation);
    this.disk = unbound(members);
    this.#send = send;
    this.boot();
  }

  boot(): void {
    this.writing = null;
    const core = { hardState: { term: 0, votedFor: 0 }, snapshot: null, entries: [] };
    const recovered: RecoveredMember = {
      core: { ...core, configuration: this.disk, applied: 0, repairUntil: 0 },
      incarnation: this.incarnation,
    };
    const { incarnation } = this;
    this.founding = new Bootstrap(this.id, recovered, SPACING, 0, {
      transport: {
        send: (message: MemberMessage) => this.#send(message as Meet, incarnation),
        reply: () => {},
      },
      store: {
        persist: () => {},
        writeSnapshot: () => {},
        sealSnapshot: () => {},
        readSnapshot: () => {},
        dropSnapshot: () => {},
        writeBootstrap: (configuration) => {
          this.writing = configuration;
        },
      },
    });
  }

  sync(): void {
    if (this.writing === null) return;
    this.disk = this.writing;
    this.writing = null;
    this.founding.written();
  }
}

function unbound(members: number) {
  return firstConfiguration(
    Array.from({ length: members }, (_, at) => ({
      id: at + 1,
      incarnation: '',
      name: `n${at + 1}`,
      peerAddress: '',
      clientAddress: '',
      role: 'voter' as const,
      priority: 0,
    })),
  );
}

/** All members, and the messages between them. */
class Meeting {
  readonly founders: BootstrapMember[] = [];
  readonly underWay: { readonly message: Meet; readonly incarnation: string }[] = [];
  readonly size: number;

  constructor(size: number) {
    this.size = size;
    for (let id = 1; id <= size; id += 1) this.founders.push(this.founder(id));
  }

  founder(id: number, generation = 0): BootstrapMember {
    const send = (message: Meet, incarnation: string) =>
      void this.underWay.push({ message, incarnation });
    return new BootstrapMember(id, this.size, send, generation);
  }

  deliver(at: number, keep: boolean): void {
    const sent = this.underWay[at];
    if (sent === undefined) return;
    if (!keep) this.underWay.splice(at, 1);
    this.founders[sent.message.to - 1]!.founding.receive(sent.incarnation, sent.message);
  }

  /** Stops losing messages, and retries every request. */
  settle(): void {
    for (let round = 0; round < 6; round += 1) {
      for (const { founding } of this.founders) founding.introduce(round * SPACING);
      while (this.underWay.length > 0 || this.founders.some(({ writing }) => writing !== null)) {
        for (const founder of this.founders) founder.sync();
        this.deliver(0, false);
      }
    }
  }
}

const step = fc.oneof(
  { weight: 6, arbitrary: fc.record({ deliver: fc.nat(20), keep: fc.boolean() }) },
  { weight: 3, arbitrary: fc.record({ sync: fc.nat(4) }) },
  { weight: 3, arbitrary: fc.record({ introduce: fc.nat(4) }) },
  { weight: 1, arbitrary: fc.record({ drop: fc.nat(20) }) },
  { weight: 1, arbitrary: fc.record({ restart: fc.nat(4) }) },
);

describe('cluster bootstrap', () => {
  test('completes despite loss, delay, duplicates and restarts, with every member bound to its disk by all', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 2, max: 5 }), fc.array(step, { maxLength: 120 }), play),
      { numRuns: 300 },
    );
    function play(size: number, steps: readonly object[]): void {
      const meeting = new Meeting(size);
      for (const one of steps) act(meeting, one);
      meeting.settle();
      for (const { founding, disk } of meeting.founders) {
        expect(founding.isUnderWay).toBe(false);
        expect(founding.dueAt).toBe(Infinity);
        const held = disk.members.map(({ incarnation }) => incarnation);
        expect(held).toEqual(meeting.founders.map(({ incarnation }) => incarnation));
      }
    }
  });

  test('with a disk lost at any moment, the old and the new disk never both complete, and all others do', async () => {
    let refused = 0;
    let begunAgain = 0;
    await fc.assert(
      fc.property(
        fc.integer({ min: 2, max: 5 }),
        fc.array(step, { maxLength: 80 }),
        fc.nat(4),
        fc.array(step, { maxLength: 80 }),
        play,
      ),
      { numRuns: 600 },
    );
    // Both outcomes occurred.
    expect(refused).toBeGreaterThan(20);
    expect(begunAgain).toBeGreaterThan(20);
    function play(
      size: number,
      before: readonly object[],
      victim: number,
      after: readonly object[],
    ): void {
      const meeting = new Meeting(size);
      for (const one of before) act(meeting, one);
      const id = (victim % size) + 1;
      const lost = meeting.founders[id - 1]!;
      meeting.founders[id - 1] = meeting.founder(id, 1);
      for (const one of after) act(meeting, one);
      meeting.settle();
      const reborn = meeting.founders[id - 1]!;
      expect(lost.founding.isUnderWay || reborn.founding.isUnderWay).toBe(true);
      for (const { id: other, founding } of meeting.founders) {
        if (other !== id) expect(founding.isUnderWay).toBe(false);
      }
      if (reborn.founding.isUnderWay) {
        refused += 1;
        expect(reborn.founding.status?.refusedBy.length).toBeGreaterThan(0);
      } else begunAgain += 1;
    }
  });

  test('a write refused by a full disk is retried in the next round, and not before', () => {
    const meeting = new Meeting(2);
    const [one] = meeting.founders;
    one!.founding.introduce(0);
    meeting.founders[1]!.founding.introduce(0);
    meeting.deliver(1, false);
    expect(one!.writing).not.toBeNull();
    one!.writing = null;
    one!.founding.refused();
    expect(one!.founding.recordedIncarnation(2)).toBe(incarnationOf(2));
    one!.founding.receive(incarnationOf(2), { type: 'Meet', from: 2, to: 1, held: '', asks: true });
    expect(one!.writing).toBeNull();
    one!.founding.introduce(SPACING);
    expect(one!.writing).not.toBeNull();
    meeting.settle();
    expect(one!.founding.isUnderWay).toBe(false);
  });

  test.each([
    ['a leader sent', incarnationOf(1), false],
    ['was restored from a backup', '', true],
    ['binds the id to another directory', incarnationOf(101), true],
  ])('with an unfinished record and a snapshot that %s', (_, incarnation, isUnderWay) => {
    const record = unbound(3);
    const members = record.members.with(0, { ...record.members[0], incarnation });
    const core = {
      configuration: record,
      hardState: { term: 9, votedFor: 0 },
      snapshot: { lastIncludedTerm: 9, configuration: { ...record, members } },
      entries: [],
    };
    const bootstrap = new Bootstrap(1, { core, incarnation: incarnationOf(1) }, SPACING, 0, {});
    expect(bootstrap.isUnderWay).toBe(isUnderWay);
  });

  test('nobody campaigns or votes until all have met; then a leader is elected as usual', () => {
    const cluster = new TestCluster({ unbound: true });
    cluster.crash(3);
    cluster.run(2000);
    for (const id of [1, 2]) {
      const replica = cluster.replica(id);
      expect(replica.bootstrap?.waitingFor).toEqual([3]);
      expect(replica.raft.currentTerm).toBe(0);
      replica.campaign(cluster.clockOf(cluster.member(id)));
      expect(replica.raft.currentTerm).toBe(0);
    }
    expect(cluster.call(1, { type: 'Query', mode: 'linearizable', query: null })).toMatchObject({
      type: 'Refused',
      code: 'NO_LEADER',
    });
    cluster.start(3);
    expect(cluster.leader()).toBeGreaterThan(0);
    cluster.run(100);
    for (const { replica } of cluster.members) expect(replica?.bootstrap).toBeNull();
  });
});

function act(meeting: Meeting, one: object): void {
  const { founders, underWay } = meeting;
  const founder = (at: number) => founders[at % founders.length]!;
  if ('deliver' in one) {
    const { deliver, keep } = one as { deliver: number; keep: boolean };
    if (underWay.length > 0) meeting.deliver(deliver % underWay.length, keep);
  } else if ('sync' in one) founder(one.sync as number).sync();
  else if ('introduce' in one) founder(one.introduce as number).founding.introduce(0);
  else if ('drop' in one) underWay.splice(one.drop as number, 1);
  else if ('restart' in one) founder(one.restart as number).boot();
}
