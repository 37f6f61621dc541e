/**
 * What members announce about themselves each time they connect: software version, process and
 * addresses. Raft does not use this; status, address corrections and the feature level do.
 */

import {
  type Configuration,
  isVoterIn,
  type Member,
  type MemberId,
  memberOf,
} from '../../../core/src/index.ts';
import type { About, ProcessFacts, StateLimit, TableFacts } from '../contract/messages.ts';

interface Announcement {
  readonly incarnation: string;
  readonly about: About;
  /** What this member's log said of the sender when the announcement arrived. */
  readonly logged: Member | undefined;
}

export class KnownPeers {
  readonly #id: MemberId;
  /** The highest feature level of this build. */
  readonly highestLevel: number;
  #facts: ProcessFacts;
  #tableFacts: (() => TableFacts) | undefined;
  readonly #configuration: () => Configuration;
  readonly #announcements = new Map<MemberId, Announcement>();
  readonly #connected = new Set<MemberId>();

  constructor(
    id: MemberId,
    highestLevel: number,
    facts: ProcessFacts,
    configuration: () => Configuration,
  ) {
    this.#id = id;
    this.highestLevel = highestLevel;
    this.#facts = facts;
    this.#configuration = configuration;
  }

  /** The latest announcement of member `id` since this member started. */
  get(id: MemberId): About | undefined {
    const announcements = this.#announcements.get(id);
    return announcements !== undefined && this.isBound(id, announcements.incarnation)
      ? announcements.about
      : undefined;
  }

  /** The announcement of this member to another one. */
  introduction(to: MemberId): About {
    const about: About = {
      type: 'About',
      from: this.#id,
      to,
      term: 0,
      level: this.highestLevel,
      ...this.#facts,
    };
    if (this.#tableFacts === undefined) return about;
    const { version, commands } = about.machine!;
    return { ...about, machine: { version, commands, tables: this.#tableFacts() } };
  }

  /** Describes a voter whose machine lacked this command when it last connected, if any. */
  whoLacks(command: string): string | null {
    const configuration = this.#configuration();
    for (const { id, name } of configuration.members) {
      const machine = this.get(id)?.machine;
      if (machine?.commands.includes(command) !== false || !isVoterIn(configuration, id)) continue;
      return `version ${machine.version} on ${name || `member ${id}`}`;
    }
    return null;
  }

  /** @internal The name that this member announces, or '' once the log has it. */
  get ownName(): string {
    return this.#facts.name;
  }

  get limit(): StateLimit {
    return this.#facts.limit!;
  }

  /** Changes the limit in later announcements. */
  setLimit(limit: StateLimit): void {
    this.#facts = { ...this.#facts, limit };
  }

  setMachine(
    { version, commands }: NonNullable<ProcessFacts['machine']>,
    tableFacts?: () => TableFacts,
  ): void {
    this.#tableFacts = tableFacts;
    this.#facts = { ...this.#facts, machine: { version, commands } };
  }

  /** Records an announcement. `incarnation` was proven by the connection. */
  note(incarnation: string, about: About): void {
    if (!this.isBound(about.from, incarnation)) return;
    const logged = memberOf(this.#configuration(), about.from);
    this.#announcements.set(about.from, { incarnation, about, logged });
    this.#connected.add(about.from);
  }

  /**
   * Forgets the announced facts that the log holds. Call it only while the configuration is
   * committed, or with the `earlier` one that a new entry has replaced.
   */
  recorded(earlier?: Configuration): void {
    const configuration = earlier ?? this.#configuration();
    this.#facts = withoutLogged(this.#facts, memberOf(configuration, this.#id));
    for (const [id, announcement] of this.#announcements) {
      const { about, logged: atArrival } = announcement;
      const logged = memberOf(configuration, id);
      // A log that is catching up may still have the address to which a member has moved back.
      const isUnchanged =
        logged?.name === atArrival?.name && logged?.clientAddress === atArrival?.clientAddress;
      if (earlier !== undefined && isUnchanged) continue;
      this.#announcements.set(id, { ...announcement, about: withoutLogged(about, logged) });
    }
  }

  /** Whether the connection that brought its latest announcement is open. */
  isConnected(id: MemberId): boolean {
    return this.#connected.has(id);
  }

  left(id: MemberId): void {
    this.#connected.delete(id);
  }

  /** @internal */
  forget(id: MemberId): void {
    this.#announcements.delete(id);
  }

  /** False if the configuration binds this id to another data directory. */
  isBound(id: MemberId, incarnation: string): boolean {
    const bound = memberOf(this.#configuration(), id)?.incarnation ?? '';
    return bound === '' || bound === incarnation;
  }
}

/**
 * Blanks the facts that the log already contains. If the log changes later, that was deliberate and
 * must not be undone.
 */
function withoutLogged<F extends ProcessFacts>(facts: F, logged: Member | undefined): F {
  return {
    ...facts,
    name: facts.name === logged?.name ? '' : facts.name,
    clientAddress: facts.clientAddress === logged?.clientAddress ? '' : facts.clientAddress,
  };
}
