/**
 * Proves that, in any interleaving, no id is issued for two addresses, and an issued ticket stays
 * in the log. The model cluster shows stale or uncommitted configurations, loses leaders with their
 * appended entries, and loses answers. It uses the core's own configuration rules.
 */

import * as fc from 'fast-check';
import { type Configuration, firstConfiguration } from 'seedraft/core';
import type { MemberStatus } from 'seedraft/wire';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import {
  Deadline,
  join,
  requestId,
  SeedraftError,
  type TicketDesk,
} from '../../packages/client/src/index.ts';
import { addMember } from '../../packages/client/src/tickets.ts';
import { type ChangeRefusal, changeSingle } from '../../packages/core/src/configuration.ts';

/**
 * Running all timers would never end if an earlier file of this worker had left a repeating one.
 */
const PAST_ALL_TIMEOUTS = 120_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const founder = { id: 1, incarnation: 'a', name: 'n1', priority: 0, role: 'voter' } as const;
const places = { peerAddress: 'founder:1', clientAddress: 'founder:2' };

class ModelCluster implements TicketDesk {
  /** Committed, oldest first. */
  readonly log: Configuration[] = [firstConfiguration([{ ...founder, ...places }])];
  /** Appended by a leader, not committed yet. */
  #tail: Configuration | null = null;
  readonly #draw: (most: number) => number;

  constructor(draw: (most: number) => number) {
    this.#draw = draw;
  }

  async status(): Promise<MemberStatus> {
    await this.#delay();
    const isLate = this.#draw(2) !== 0;
    const late = isLate ? this.#draw(Math.min(3, this.log.length)) : 0;
    const commitIndex = this.log.length - late;
    const tail = isLate ? null : this.#tail;
    return {
      clusterId: 'c',
      leaderAddress: '',
      configuration: tail ?? this.log[commitIndex - 1]!,
      configurationIndex: tail === null ? commitIndex : commitIndex + 1,
      commitIndex,
    } as MemberStatus;
  }

  async change(changes: Parameters<TicketDesk['change']>[0]): Promise<void> {
    await this.#delay();
    if (this.#tail !== null) throw refused('CHANGE_IN_FLIGHT');
    const next = changeSingle(this.log.at(-1)!, changes);
    if (typeof next === 'string') throw refused(next as ChangeRefusal);
    this.#tail = next;
    // What was appended may be committed, or lost with its leader, long after the one who asked
    // gave up on the answer.
    const settled = this.#settle(next);
    const isCommitted = this.#draw(4) > 0 && (await settled);
    if (!isCommitted || this.#draw(4) === 0) {
      throw new SeedraftError('UNKNOWN_OUTCOME', 'UNKNOWN_OUTCOME: lost', 'unknown');
    }
  }

  async #settle(next: Configuration): Promise<boolean> {
    await this.#delay();
    const isCommitted = this.#draw(4) > 0;
    if (isCommitted) this.log.push(next);
    this.#tail = null;
    return isCommitted;
  }

  /** A directory binds what was reserved, as a joiner does. */
  bind(id: number): void {
    const last = this.log.at(-1)!;
    const member = last.members.find((one) => one.id === id && one.incarnation === '');
    if (member === undefined || this.#tail !== null) return;
    const next = changeSingle(last, [{ type: 'update', member: { ...member, incarnation: 'x' } }]);
    if (typeof next !== 'string') this.log.push(next);
  }

  #delay(): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, this.#draw(40)));
  }
}

function refused(code: ChangeRefusal | 'CHANGE_IN_FLIGHT'): SeedraftError {
  return new SeedraftError(code, code, 'not applied');
}

interface Wish {
  readonly address: number;
  readonly after: number;
  readonly lostDisk: boolean;
}

const requests = fc.array(
  fc.record({
    address: fc.integer({ min: 1, max: 4 }),
    after: fc.integer({ min: 0, max: 300 }),
    lostDisk: fc.boolean(),
  }),
  { minLength: 2, maxLength: 8 },
);

test('an id is issued for one address only, and an issued ticket stays', async () => {
  await fc.assert(
    fc.property(
      requests,
      fc.iterator(fc.nat(), { minLength: Infinity }),
      async (asked, choices) => {
        const cluster = new ModelCluster((most) => choices.next().value % most);
        const tell = async ({ address, after, lostDisk }: Wish) => {
          await new Promise((resolve) => setTimeout(resolve, after));
          const deadline = new Deadline({}, 60_000);
          const ticket = await requestId(cluster, `m${address}:1`, { lostDisk }, deadline);
          if (lostDisk) cluster.bind(ticket.reservedId);
          return ticket;
        };
        const telling = Promise.all(asked.map(tell));
        await vi.advanceTimersByTimeAsync(PAST_ALL_TIMEOUTS);
        const tickets = await telling;
        const members = cluster.log.at(-1)!.members;
        const addresses = new Map<number, string>();
        for (const { reservedId, raftAddr } of tickets) {
          expect(addresses.get(reservedId) ?? raftAddr).toBe(raftAddr);
          addresses.set(reservedId, raftAddr);
          const member = members.find(({ id }): boolean => id === reservedId)!;
          expect(member.peerAddress).toBe(raftAddr);
        }
        // No disk was lost, so each address has one id, however often it asked.
        if (asked.every(({ lostDisk }) => !lostDisk)) {
          expect(addresses.size).toBe(new Set(asked.map(({ address }) => address)).size);
          expect(members).toHaveLength(addresses.size + 1);
        }
      },
    ),
    { numRuns: 120 },
  );
});

type View = Pick<MemberStatus, 'configuration' | 'configurationIndex' | 'commitIndex'>;
const committed = (configuration: Configuration): View => ({
  configuration,
  configurationIndex: 1,
  commitIndex: 1,
});

/** Shows each view in turn, then repeats the last one. */
function showing(...views: readonly View[]) {
  const seen = { looks: 0, changes: [] as unknown[] };
  const status = async (): Promise<MemberStatus> => {
    const view = views[Math.min(seen.looks, views.length - 1)]!;
    seen.looks += 1;
    return { clusterId: 'c', role: 'leader', leaderAddress: '', ...view } as MemberStatus;
  };
  const change: TicketDesk['change'] = async (changes) => void seen.changes.push(...changes);
  return { desk: { status, change }, seen };
}

test('an uncommitted member with another address at the next id causes no second reservation', async () => {
  const reserved = { ...founder, id: 2, incarnation: '', name: 'n2', role: 'learner' } as const;
  const at = (peerAddress: string) =>
    firstConfiguration([
      { ...founder, ...places },
      { ...reserved, peerAddress, clientAddress: '' },
    ]);
  // The leader that appended it is lost, and another client reserves the same id for m1.
  const lost: View = { configuration: at('m2:1'), configurationIndex: 2, commitIndex: 1 };
  const views = [lost, committed(at('m1:1'))];
  const asked = showing(...views);
  const asking = requestId(asked.desk, 'm1:1', {}, new Deadline({}, 9000));
  const added = showing(...views);
  const m1 = { peerAddress: 'm1:1', clientAddress: 'm1:2' };
  const adding = addMember(added.desk, m1, new Deadline({}, 9000));
  const refusal = expect(adding).rejects.toMatchObject({ code: 'ADDRESS_IN_USE' });
  await vi.advanceTimersByTimeAsync(PAST_ALL_TIMEOUTS);
  expect(await asking).toMatchObject({ reservedId: 2, raftAddr: 'm1:1' });
  await refusal;
  for (const { seen } of [asked, added]) expect(seen).toEqual({ looks: 2, changes: [] });
});

test('a ticket names the leader for whose election it has waited', async () => {
  const view = committed(firstConfiguration([{ ...founder, ...places }]));
  const views = [
    { ...view, leader: 0 },
    { ...view, leader: 1, leaderAddress: 'founder:2' },
  ];
  const ticket = await requestId(showing(...views).desk, 'm1:1', {}, new Deadline({}, 9000));
  expect(ticket).toMatchObject({ reservedId: 2, leaderAddr: 'founder:2' });
});

test('a joiner waits until the joint configuration is left, unless it is explicit', async () => {
  const after = firstConfiguration([{ ...founder, ...places }]);
  const joint: Configuration = { ...after, outgoing: [1] };
  for (const [stayJoint, looks] of [
    [false, 3],
    [true, 1],
  ] as const) {
    const cluster = showing(...[joint, joint, after].map(committed));
    const joining = join(cluster.desk, [{ reservedId: 1 }], { stayJoint }, new Deadline({}, 9000));
    await vi.advanceTimersByTimeAsync(PAST_ALL_TIMEOUTS);
    await joining;
    expect(cluster.seen.looks).toBe(looks);
  }
});

test('an id that the leader does not know is refused at once', async () => {
  const cluster = showing(committed(firstConfiguration([{ ...founder, ...places }])));
  const joining = join(cluster.desk, [{ reservedId: 77 }], {}, new Deadline({}, 9000));
  await expect(joining).rejects.toMatchObject({ code: 'UNKNOWN_MEMBER', outcome: 'not applied' });
  expect(cluster.seen.looks).toBe(1);
});
