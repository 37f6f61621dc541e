/**
 * Selects the members whose faults end in the liveness phase (see liveness.ts). The code calls them
 * `core`. They are chosen at random, but must form a quorum in every configuration that may be in
 * force. Every committed entry must be on one of their disks. The cluster need not make progress in
 * two cases: if damaged or lost disks leave no quorum (see faults/atlas.ts), and if a lost disk
 * prevents the bootstrap.
 */

import {
  type Configuration,
  changedMember,
  type Entry,
  type MemberId,
} from '../../../packages/core/src/index.ts';
import type { MemberMessage } from '../../../packages/replica/src/index.ts';
import type { FaultWorld, RaftFaultWorld } from '../engine/fault.ts';
import type { Ledger } from '../properties/ledger.ts';
import { allVoters, isQuorum } from '../properties/quorum.ts';
import type { MemberShadow } from '../properties/shadow.ts';
import type { Draw } from '../time/random.ts';
import { msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';

export interface CoreWorld extends FaultWorld, Pick<RaftFaultWorld, 'changeMembership'> {
  /** Draws of the liveness phase, keyed like those of a planned fault. */
  readonly draw: Draw;
  /**
   * Restarts a member of the healed majority if it is down, or resumes it if it is paused. Returns
   * false if its disk is wiped or beyond repair, so that it cannot return under this id.
   */
  revive(id: MemberId): boolean;
  /**
   * Messages between members that the receiver has not processed: on the links, or waiting for a
   * member that is busy or paused.
   */
  messagesUnderWay(): Iterable<MemberMessage>;
  /** Whether a change of members waits for the voters' answers. Bare cores hold none. */
  isChangeHeld?(): boolean;
}

/** Thrown if the state before the phase makes liveness impossible. The run is then inconclusive. */
export class LivenessImpossible extends Error {}

/**
 * Selects the healed majority and starts its members. Throws `LivenessImpossible` if damaged or
 * lost disks rule out progress, a Violation of S6 if committed entries are lost, or an Error if the
 * simulator has a bug.
 */
export function pickCore(world: CoreWorld, ledger: Ledger): MemberId[] {
  return new CorePicker(world, ledger).pick();
}

const PREFERENCES = ['any', 'any', 'latest terms', 'shortest logs'] as const;

class CorePicker {
  readonly #world: CoreWorld;
  readonly #ledger: Ledger;
  readonly #core: MemberId[] = [];

  constructor(world: CoreWorld, ledger: Ledger) {
    this.#world = world;
    this.#ledger = ledger;
  }

  pick(): MemberId[] {
    const { draw } = this.#world;
    const candidates = this.#ledger.shadows.filter(
      ({ wiped, hasAmnesia, view }) => !wiped && !hasAmnesia && view.status !== 'gone',
    );
    const known = this.#configurationsThatMatter(candidates);
    const configurations = [...known, ...this.#promotable(known, candidates)];
    const preferred = draw.pick('preferred', PREFERENCES);
    const order = inOrder(draw.shuffle('core', candidates), preferred);
    // A change that has not begun may need any of them.
    if (this.#world.isChangeHeld?.()) for (const shadow of order) this.#admit(shadow);
    const missing = () => configurations.find((one) => !isQuorum(one, (id) => this.#counts(id)));
    for (const shadow of order) {
      const lacking = missing();
      if (lacking === undefined) break;
      const wanted = configurations.some(
        (one) => !isQuorum(one, (id) => this.#counts(id)) && allVoters(one).includes(shadow.id),
      );
      if (wanted) this.#admit(shadow);
    }

    const lacking = missing();
    if (lacking !== undefined) this.#giveUp(lacking);
    // Add more members to test catching up and larger majorities, unless this run deliberately
    // heals a majority for which recovery is difficult.
    const latest = configurations[0]!;
    for (const shadow of order) {
      const known = latest.members.some(({ id }) => id === shadow.id);
      if (!known || this.#core.includes(shadow.id)) continue;
      if (preferred === 'any' && draw.chance(`also ${shadow.id}`, 300_000)) this.#admit(shadow);
    }

    this.#addInitialMembers();
    this.#core.sort((one, other) => one - other);
    this.#checkIntact();
    return this.#core;
  }

  /**
   * Adds all initial members if one has not bootstrapped yet, since it must hear from all of them.
   * If one has lost its disk, the cluster must be created again; nothing was promised yet, so
   * nothing is demanded.
   */
  #addInitialMembers(): void {
    const world = this.#world;
    const pending = this.#core.filter((id) => world.member(id).replica?.bootstrap != null);
    if (pending.length === 0) return;
    for (let id = 1; id <= world.plan.members.length; id += 1) {
      if (this.#core.includes(id)) continue;
      if (!world.revive(id)) {
        throw new LivenessImpossible(
          `${ref.members(pending)} cannot bootstrap without ${ref.member(id)}, whose disk is lost`,
        );
      }
      this.#core.push(id);
    }
  }

  /**
   * Ends the phase because too many voters of a configuration have damaged or lost disks. The atlas
   * prevents this for configurations in force, but another may take effect after the damage, as
   * when a learner is promoted. If undamaged members would suffice, the simulator has a bug.
   */
  #giveUp(lacking: Configuration): never {
    const { impaired } = this.#world;
    const left = allVoters(lacking).filter((id) => !impaired.includes(id));
    if (!isQuorum(lacking, (id) => left.includes(id))) {
      throw new LivenessImpossible(
        `too many members have lost their disks to form a quorum of ${ref.configuration(lacking)}: only ${ref.members(left)} could vote`,
      );
    }
    throw new Error(`liveness phase: ${ref.members(left)} are undamaged and were not revived`);
  }

  /**
   * Returns the latest committed configuration and every later one in a log or in a message. A
   * leader may have sent one and crashed before writing it.
   */
  #configurationsThatMatter(candidates: readonly MemberShadow[]): Configuration[] {
    const committed = this.#ledger.latestConfiguration;
    if (committed === undefined) throw new Error('liveness phase: no configuration was ever known');
    const found = [committed.configuration];
    for (const { configurations } of candidates) {
      for (const { configuration } of configurations.above(committed.index)) {
        if (!found.includes(configuration)) found.push(configuration);
      }
    }

    for (const { configuration, index } of this.#entriesInTransit()) {
      if (configuration === null || index <= committed.index) continue;
      if (!found.includes(configuration)) found.push(configuration);
    }
    return found;
  }

  /** Entries in messages that the receiver may still append. */
  *#entriesInTransit(): Generator<Entry> {
    for (const message of this.#world.messagesUnderWay()) {
      if (message.type !== 'AppendEntries') continue;
      const durableTerm = this.#ledger.shadowOf(message.to)?.durableTerm ?? 0;
      if (message.term >= durableTerm) yield* message.entries;
    }
  }

  /**
   * Returns the configurations that autoPromote could create. A leader may promote any learner that
   * was healthy until now. So all learners that can start join the healed majority, and the other
   * learners are treated as voters that are down.
   */
  #promotable(
    known: readonly Configuration[],
    candidates: readonly MemberShadow[],
  ): Configuration[] {
    if (!this.#world.plan.raft.autoPromote) return [];
    const isLearner = (id: MemberId): boolean =>
      known.some(({ members }) => members.some((one) => one.id === id && one.role === 'learner'));
    for (const shadow of candidates) if (isLearner(shadow.id)) this.#admit(shadow);

    const promoted = known.map(({ members, outgoing, autoLeave, highestId }) => ({
      members: members.map((member) =>
        member.role === 'learner' && !this.#core.includes(member.id)
          ? changedMember(member, { role: 'voter' })
          : member,
      ),
      outgoing,
      autoLeave,
      highestId,
    }));
    return promoted.filter(
      ({ members }, at) =>
        !members.every((member, position) => member === known[at]?.members[position]),
    );
  }

  #admit(shadow: MemberShadow): void {
    if (this.#core.includes(shadow.id)) return;
    if (this.#world.revive(shadow.id)) this.#core.push(shadow.id);
  }

  /**
   * Whether the member is in the healed majority and able to vote. It cannot vote while its disk is
   * damaged, or while entries that it acknowledged are missing.
   */
  #counts(id: MemberId): boolean {
    return this.#core.includes(id) && !this.#world.impaired.includes(id);
  }

  /**
   * Checks that the last committed entry is on a disk of the healed majority, as quorum overlap
   * guarantees.
   */
  #checkIntact(): void {
    const index = this.#ledger.committed;
    const last = this.#ledger.canonical[index];
    if (last === undefined || last === null) return;
    const holder = this.#core.find((id) => {
      const shadow = this.#ledger.shadowOf(id);
      return shadow !== undefined && this.#ledger.contains(shadow.durable, index, last.entry.term);
    });

    if (holder !== undefined) return;
    const core = ref.members(this.#core);
    throw new Violation(
      'S6',
      msg`entry ${ref.entry(index, last.entry.term)} was committed, but is on none of the disks of ${core}, who are a quorum`,
    );
  }
}

/**
 * Sorts the candidates for the healed majority. Depending on `preferred`, those with the latest
 * term or the shortest log come first. Such members make recovery hardest, and once they are
 * chosen, no quorum can form without them.
 */
function inOrder(
  candidates: readonly MemberShadow[],
  preferred: (typeof PREFERENCES)[number],
): readonly MemberShadow[] {
  if (preferred === 'any') return candidates;
  const rank = ({ durableTerm, durable }: MemberShadow): number =>
    preferred === 'latest terms' ? 0 - durableTerm : durable.lastIndex;
  return candidates.toSorted((one, other) => rank(one) - rank(other));
}
