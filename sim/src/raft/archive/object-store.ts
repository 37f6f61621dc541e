/**
 * An object store that is slow, fails, pages its listings, and has outages of all requests or of
 * one kind. It has its own clock, and a lifecycle rule may remove any old object. A write that has
 * failed may take effect, also long after its writer has crashed.
 */
import type { ArchiveAnswer, ArchiveStore } from '../../../../packages/replica/src/index.ts';
import type { ArchivePlan } from '../../plan/plan.ts';
import { EventKind } from '../../time/choices.ts';
import type { Micros } from '../../time/clock.ts';
import type { SimMember } from '../member.ts';
import type { World } from '../world.ts';
import type { StoredBackup } from './stored-archive.ts';

/** The store is up or down for whole periods of this length. Its clock jumps between them. */
const PERIOD: Micros = 1_500_000;
const LATEST_WRITE: Micros = 4_000_000;
const HEALED_LATENCY: Micros = 1_000;
const SWEEP: Micros = 400_000;
const MAX_CLOCK_ERROR_MS = 7_200_000;
export const FAILURE = 'the simulated store has failed';

export type RequestKind = 'listing' | 'read' | 'write' | 'deletion';

/** A stored object. Archive keys are relative to the archive's root; backup keys have no slash. */
export interface StoredObject {
  readonly bytes: Uint8Array;
  readonly backup?: StoredBackup;
  /**
   * When the object was written: by the store's clock (`modified`), and in simulated time (`at`).
   */
  readonly modified: number;
  readonly at: Micros;
}

export class ObjectStore {
  readonly objects = new Map<string, StoredObject>();
  /** What the lifecycle rule has removed, and when it last did. */
  readonly lost = new Map<string, StoredObject>();
  lostAt: Micros = -Infinity;
  isHealed = false;
  readonly #world: World;
  readonly #plan: ArchivePlan;

  constructor(world: World, plan: ArchivePlan) {
    this.#world = world;
    this.#plan = plan;
  }

  put(key: string, bytes: Uint8Array, backup?: StoredBackup): void {
    const { now: at } = this.#world;
    this.objects.set(key, { bytes, ...(backup && { backup }), modified: this.#date(), at });
    this.#world.note('archive:write');
  }

  /**
   * Reads the store's clock. It jumps only in runs in which the members' clocks are exact, since
   * retention is safe only if at least one of the two clocks is right.
   */
  #date(): number {
    const { randomness, roster, now } = this.#world;
    const error = randomness
      .own('archive.clock', 0, 0)
      .between(-MAX_CLOCK_ERROR_MS, MAX_CLOCK_ERROR_MS);
    const jumps = roster.wallClocks.areExact ? Math.floor(now / PERIOD) : 0;
    const gained = Math.floor((jumps * (this.#plan.clockJump ?? 0)) / 1000);
    if (gained > 0) this.#world.note('archive:clock jump');
    return roster.wallClocks.date() + error + gained;
  }

  namesIn(folder: string, after = ''): string[] {
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(folder));
    return keys
      .map((key) => key.slice(folder.length))
      .filter((name) => name > after)
      .sort();
  }

  /** Runs the lifecycle rule, if there is one, until the faults end. */
  sweep(): void {
    const world = this.#world;
    const { expireAfter = 0 } = this.#plan;
    if (expireAfter === 0) return;
    world.defer(SWEEP, EventKind.Later, 0, () => this.sweep());
    const random = world.randomness.stream('archive.lifecycle', 0);
    for (const [key, object] of this.objects) {
      if (world.now - object.at < expireAfter || !random.chance(300_000)) continue;
      this.objects.delete(key);
      this.lost.set(key, object);
      this.lostAt = world.now;
      world.note(object.backup ? 'archive:backup lost' : 'archive:object lost');
    }
  }

  portOf(member: SimMember): ArchiveStore {
    const { epoch } = member;
    const answer = (result: ArchiveAnswer | null): void => {
      if (member.epoch !== epoch) return;
      member.input(EventKind.ArchiveAnswered, 0, 0, result ?? { type: 'Failed', message: FAILURE });
    };
    return {
      list: (folder, after) =>
        this.request(member, 'listing', () => this.#page(folder, after), answer),
      write: (key, bytes) =>
        this.request<ArchiveAnswer>(
          member,
          'write',
          () => {
            this.put(key, bytes);
            return { type: 'Written' };
          },
          answer,
        ),
    };
  }

  #page(folder: string, after: string): ArchiveAnswer {
    const { pageSize } = this.#plan;
    const names = this.namesIn(folder, after);
    const hasMore = names.length > pageSize;
    this.#world.note(hasMore ? 'archive:partial listing' : 'archive:listing');
    return { type: 'Listed', names: names.slice(0, pageSize), hasMore };
  }

  /**
   * Calls `perform` in the store, and later `answer` with its result, or with null for a failure.
   */
  request<T>(
    { id }: SimMember,
    kind: RequestKind,
    perform: () => T,
    answer: (result: T | null) => void,
  ): void {
    const world = this.#world;
    const random = world.randomness.stream('archive.store', id);
    const within = (most: Micros, action: () => void): void =>
      world.schedule(random.between(0, most), EventKind.Later, id, action);
    const latency = this.isHealed ? HEALED_LATENCY : this.#plan.latency;

    within(latency, () => {
      const outage = this.#outageOf(kind);
      const fails = outage !== null || (!this.isHealed && random.chance(this.#plan.failures));
      if (outage === 'all') world.note('archive:outage');
      else if (fails) world.note(outage ? `archive:${outage} refused` : 'archive:failure');
      // An outage of one kind of request is an explicit refusal, so that request has no effect.
      const isInDoubt = fails && (outage ?? 'all') === 'all';
      if (isInDoubt && (kind === 'write' || kind === 'deletion') && random.chance(600_000)) {
        world.note('archive:lost answer');
        within(random.chance(500_000) ? 0 : LATEST_WRITE, perform);
      }
      const result = fails ? null : perform();
      within(latency, () => answer(result));
    });
  }

  #outageOf(kind: RequestKind): NonNullable<ArchivePlan['refuses']>[number] | null {
    const { randomness, now } = this.#world;
    const { downtime, refuses = ['all'] } = this.#plan;
    const period = randomness.own('archive.outage', Math.floor(now / PERIOD), 0);
    if (this.isHealed || !period.chance(downtime)) return null;
    const refused = refuses[period.between(0, refuses.length - 1)]!;
    // Real stores grant the permissions to list and to read separately, so an outage of reads
    // includes listings only half of the time.
    const asked = kind === 'listing' && period.chance(500_000) ? 'reads' : `${kind}s`;
    return refused === 'all' || refused === asked ? refused : null;
  }
}
