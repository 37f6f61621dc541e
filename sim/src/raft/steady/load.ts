/**
 * The load of a steady run, beside that of its clients. It comes from the members' own process and
 * never pauses, so work that waits for a quiet moment never ends.
 */

import type { MemberId } from '../../../../packages/core/src/index.ts';
import * as kv from '../../../../packages/kv/src/index.ts';
import type { ClientReply, ClientRequest } from '../../../../packages/replica/src/index.ts';
import type { Clients } from '../../clients/clients.ts';
import { EventKind } from '../../time/choices.ts';
import type { Micros } from '../../time/clock.ts';
import { EMPTY_WRITE, submit } from '../drill/load.ts';
import type { SimMember } from '../member.ts';
import type { Nemesis } from '../nemesis.ts';
import type { World } from '../world.ts';

/** The clients' keys are in other namespaces. */
const NAMESPACE = 'load';
const KEYS = 16;
const VALUE = 'x'.repeat(64);
/** Under `writes` an entry is nearly always uncommitted. Scans come with fewer of them. */
const WRITES_PER_TIMEOUT = { writes: 40, scans: 4 };
/** Each member has so many scans open that the next one always waits. */
const SCANNERS = 3;

export class SteadyLoad {
  /** How many writes have succeeded. */
  written = 0;
  readonly #world: World;
  readonly #faults: Nemesis;
  readonly #clients: Clients;
  readonly #timeout: Micros;
  /** By member: how many of the reads of `probe` have succeeded, and the boot that has one open. */
  readonly #reads = new Map<MemberId, { answered: number; openIn: number }>();
  /** By member: the boot in which its scans run. */
  readonly #scanning = new Map<MemberId, number>();
  #sent = 0;

  constructor(world: World, faults: Nemesis, clients: Clients, timeout: Micros) {
    this.#world = world;
    this.#faults = faults;
    this.#clients = clients;
    this.#timeout = timeout;
  }

  /** The load ends with the faults, since those drop all deferred actions. */
  start(): void {
    const { steady } = this.#world.plan;
    if (steady === 'writes' || steady === 'scans')
      this.#write(Math.ceil(this.#timeout / WRITES_PER_TIMEOUT[steady]));
  }

  /** Keeps one linearizable read open at a member, and returns how many have succeeded. */
  probe(member: SimMember): number {
    const reads = this.#reads.get(member.id) ?? { answered: 0, openIn: 0 };
    this.#reads.set(member.id, reads);
    const query = this.#clients.validQuery();
    if (query === undefined) return ++reads.answered;
    if (reads.openIn === member.boots) return reads.answered;
    reads.openIn = member.boots;
    this.#ask(member, { type: 'Query', mode: 'linearizable', query }, ({ type }) => {
      reads.openIn = 0;
      if (type === 'Ok') reads.answered += 1;
    });
    return reads.answered;
  }

  #write(pause: Micros): void {
    const world = this.#world;
    world.defer(pause, EventKind.Later, 0, () => this.#write(pause));
    if (world.plan.steady === 'scans') {
      for (const one of world.members) {
        this.#startScans(one);
        this.#read(one);
      }
    }
    const leader = this.#faults.leader();
    if (leader?.status !== 'up') return;
    this.#sent += 1;
    const command = kv.put(NAMESPACE, `k${this.#sent % KEYS}`, VALUE);
    const write = this.#isKv() ? { ...EMPTY_WRITE, commands: [command] } : EMPTY_WRITE;
    submit(world.member(leader.id), write, ({ type }) => {
      if (type === 'Ok') this.written += 1;
    });
  }

  /**
   * These reads do not wait for each other, so they also pile up behind one that is stuck. `probe`
   * does not count them, since their success would hide a single read that is never answered.
   */
  #read(member: SimMember): void {
    const query = this.#clients.validQuery();
    if (query !== undefined) submit(member, { type: 'Query', mode: 'linearizable', query });
  }

  #startScans(member: SimMember): void {
    if (!this.#isKv() || !member.isRunning || !member.rows?.isUsed) return;
    if (this.#scanning.get(member.id) === member.boots) return;
    this.#scanning.set(member.id, member.boots);
    const request = { type: 'Query', mode: 'stale', query: kv.scan(NAMESPACE, 'k', 3) } as const;
    // Without a pause, scans that are refused at once would keep time from passing.
    const scan = (pause: Micros): void =>
      this.#ask(member, request, ({ type }) => scan(type === 'Ok' ? 100 : this.#timeout), pause);
    for (let n = 0; n < SCANNERS; n += 1) scan(0);
  }

  #ask(
    member: SimMember,
    request: ClientRequest,
    answer: (reply: ClientReply) => void,
    after: Micros = 0,
  ): void {
    const { boots } = member;
    const { faultEpoch } = this.#world;
    if (faultEpoch !== 0) return;
    this.#world.defer(after, EventKind.Later, member.id, () => {
      if (member.boots === boots) submit(member, request, answer);
    });
  }

  #isKv(): boolean {
    return this.#world.plan.workload.kind === 'kv';
  }
}
