/**
 * Generates proposals and reads at random times. They bypass the network, and are never retried.
 */

import type { Message, Reply } from '../../../packages/core/src/index.ts';
import { NO_SUCCESS } from '../engine/outcomes.ts';
import { inconclusive, PASS, type RunOutcome } from '../engine/stop-reason.ts';
import { type Completion, type OperationCounts, Tally } from '../engine/tally.ts';
import type { ClientOperation } from '../plan/observer.ts';
import type { Stream } from '../time/random.ts';
import type { BareMember } from './member.ts';
import type { BareWorld } from './world.ts';

/**
 * The share of requests, in ppm, that go to a random member. The rest go to whichever member a
 * random member believes to be the leader.
 */
const ANYWHERE = 250_000;

type Mode = 'write' | 'linearizable' | 'lease';
type Operation = ClientOperation & { readonly mode: Mode; returned: number };

const shareOf = (part: number, weights: object): number =>
  (1_000_000 * part) / Object.values(weights).reduce((sum, weight) => sum + (weight ?? 0), 0);

export const outcomeOfLoad = ({ invoked, acknowledged }: OperationCounts): RunOutcome =>
  invoked > 0 && acknowledged === 0 ? inconclusive(NO_SUCCESS) : PASS;

export class Load {
  #tally = new Tally(0);
  readonly counts = this.#tally.counts;
  readonly #world: BareWorld;
  readonly #random: Stream;
  readonly #plan: Record<'clients' | 'rate' | 'bytes' | 'reads' | 'leases', number>;
  readonly #open = new Map<number, Operation>();
  /** The reads that have got their read index, and wait for their member to apply up to it. */
  readonly #ready = new Set<Operation>();
  #lastId = 0;
  #isStopped = false;

  constructor(world: BareWorld) {
    const { clients, rate, valueBytes, mix, reads: modes } = world.plan.workload;
    const [reads, leases] = [shareOf(mix.get, mix), shareOf(modes.lease, modes)];
    this.#plan = { clients, rate, bytes: Math.max(2, valueBytes), reads, leases };
    this.#world = world;
    this.#random = world.randomness.stream('load');
  }

  nextId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  schedule(): void {
    const { clients, rate } = this.#plan;
    if (clients === 0 || rate === 0) return;
    const pause = this.#random.between(1, Math.ceil(2_000_000 / rate));
    this.#world.scheduleClient(0, this.#world.now + pause, 0);
  }

  /**
   * Every call draws the same amount of random numbers. So when shrinking simplifies a failing run,
   * most of its requests stay the same.
   */
  wake(): void {
    if (this.#isStopped) return;
    const { members } = this.#world;
    const random = this.#random;
    const first = members[random.below(members.length)]!;
    const id = random.chance(ANYWHERE) ? first.id : first.raft?.leader;
    const read = random.chance(this.#plan.leases) ? 'lease' : 'linearizable';
    const mode = random.chance(this.#plan.reads) ? read : 'write';
    this.schedule();
    if (id) this.submit(this.#world.member(id), mode);
  }

  /** `onInvoke` gets the operation when the member takes it. */
  submit(member: BareMember, mode: Mode, onInvoke?: (operation: ClientOperation) => void): void {
    member.request((at): Message => {
      const number = this.#invoke(member, mode);
      onInvoke?.(this.#open.get(number)!);
      const id = member.open(number);
      if (mode !== 'write')
        return { type: 'Read', at, id, mode: mode === 'lease' ? mode : 'readIndex' };
      const data = new Uint8Array(this.#plan.bytes);
      data[0] = number;
      data[1] = number >> 8;
      return { type: 'Propose', at, proposals: [{ id, data }] };
    });
  }

  answer(member: BareMember, id: number, result: Reply['result']): void {
    const operation = this.#open.get(id);
    if (operation === undefined) return;
    if (result.outcome !== 'committed' && result.outcome !== 'ready') {
      this.#complete(operation, result.outcome === 'unknown' ? 'info' : 'fail');
      return;
    }
    operation.index = result.index;
    operation.told = result.index;
    if (!operation.readOnly) this.#complete(operation, 'ok');
    else if (!this.#serve(member, operation)) this.#ready.add(operation);
  }

  serveReads(member: BareMember): void {
    if (this.#ready.size === 0) return;
    for (const read of this.#ready) if (read.member === member.id) this.#serve(member, read);
  }

  abandon({ id }: BareMember): void {
    for (const open of this.#open.values()) if (open.member === id) this.#complete(open, 'info');
  }

  /**
   * The history is empty, because operations have no values that a model could check. The rules
   * S16, S17 and S21 check their log indexes instead.
   */
  history(): [] {
    return [];
  }

  /** Ends the load and its counts. What succeeds once the faults are healed is not counted. */
  finish(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.counts.open = this.#open.size;
    this.#tally = new Tally(0);
  }

  #serve(member: BareMember, read: Operation): boolean {
    const applied = member.raft!.lastApplied;
    if (applied < read.index) return false;
    for (const observer of this.#world.observers.read)
      observer.onRead(member, read, read.mode as Exclude<Mode, 'write'>, read.index, applied);
    this.#complete(read, 'ok');
    return true;
  }

  #invoke(member: BareMember, mode: Mode): number {
    const id = this.nextId();
    const operation: Operation = {
      id,
      client: id % Math.max(1, this.#plan.clients),
      f: mode === 'write' ? 'propose' : 'read',
      input: mode === 'write' ? id : mode,
      readOnly: mode !== 'write',
      mode,
      sessionId: 0,
      sequence: 0,
      invokedAt: this.#world.now,
      member: member.id,
      index: 0,
      told: 0,
      output: null,
      outcome: 'open',
      completedAt: 0,
      returned: Infinity,
    };
    this.#tally.begin();
    this.#open.set(id, operation);
    for (const observer of this.#world.observers.invoke) observer.onInvoke(operation);
    return id;
  }

  #complete(operation: Operation, outcome: Completion): void {
    this.#open.delete(operation.id);
    this.#ready.delete(operation);
    this.#tally.end(operation, outcome);
    operation.completedAt = this.#world.now;
    for (const observer of this.#world.observers.complete) observer.onComplete(operation);
  }
}
