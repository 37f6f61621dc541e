/**
 * One Raft group whose cores a user's program drives. This checks the driver's duties, and then
 * passes each start and step on to the same rulebook that checks our own members.
 */
import type {
  Effects,
  Entry,
  MemberId,
  Message,
  Raft,
  RaftOptions,
  Recovered,
} from '../../../../packages/core/src/index.ts';
import type { RecoveredMember } from '../../../../packages/replica/src/index.ts';
import type { WorldView } from '../../plan/observer.ts';
import { hasSameBytes } from '../../values/equality.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import { Rulebook } from '../rulebook.ts';
import { DrivenMember } from './driven-member.ts';
import { type Neglect, Progress } from './progress.ts';
import { checkRestart } from './restart.ts';
import { SentMessages } from './sent-messages.ts';

/** The other rules need our replica, or timeouts that the plan has chosen. */
const RULES_OF_DRIVERS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 14, 15, 19].map((n) => `S${n}`);

/** The ledger keeps entries for the whole run, and a driver might overwrite their bytes. */
const copyOf = (entry: Entry): Entry => ({
  ...entry,
  checksum: entry.checksum ?? 0,
  data: new Uint8Array(entry.data),
});

export class DrivenGroup {
  readonly members = new Map<MemberId, DrivenMember>();
  readonly #rulebook: Rulebook;
  readonly #sent = new SentMessages();
  readonly #progress = new Progress();

  constructor(world: WorldView) {
    this.#rulebook = new Rulebook(world, { only: RULES_OF_DRIVERS });
  }

  checks(): Record<string, number> {
    return this.#rulebook.checks();
  }

  /**
   * Checks and records a member's start, and throws a Violation if it breaks a rule. `seed` is the
   * core's random seed, without what `Raft.create` appends to it. A member must not use it twice.
   * `causeOfLoss` is the explanation to report if a write turns out to be lost.
   */
  onBoot(
    host: string,
    raft: Raft,
    options: RaftOptions,
    seed: string,
    causeOfLoss?: string,
  ): DrivenMember {
    const { id, recovered } = options;
    const member = this.members.get(id) ?? new DrivenMember(id, host);
    this.onCrash(member);
    this.members.set(id, member);
    this.#checkIdentity(member, recovered, seed);

    const { ledger } = this.#rulebook;
    // The core drops the entries that a snapshot has replaced.
    const base = recovered.snapshot?.lastIncludedIndex ?? 0;
    const entries = recovered.entries.filter(
      ({ index }) => index > base && index <= raft.log.lastIndex,
    );
    const core = { ...recovered, entries: entries.map(copyOf) };
    const shadow = ledger.shadowOf(id);
    if (shadow !== undefined) checkRestart(ledger, shadow, raft, core, causeOfLoss);
    member.boot(raft, options);
    this.#rulebook.onBoot(member, { incarnation: '', core } as unknown as RecoveredMember);
    return member;
  }

  #checkIdentity(member: DrivenMember, { configuration, snapshot }: Recovered, seed: string): void {
    if (member.seeds.has(seed))
      throw violated(
        'DRIVER.restart',
        msg`${member} started twice with the seed ${seed}. Leave out the option seed, or choose a new random seed at each start`,
      );
    member.seeds.add(seed);

    const voters = configuration.members.map(({ id }) => id).join(', ');
    member.voters ??= voters;
    // A snapshot takes the place of the voters, and a member that was added later has none.
    const other = [...this.members.values()].find(
      (one) => one.voters !== voters && (one === member || (one.voters && voters)),
    );
    if (other === undefined || snapshot !== null) return;
    throw violated(
      'DRIVER.restart',
      msg`${member} started with the voters [${voters}], but ${other} had started with [${other.voters!}]. At every start, give the cluster's initial voters, or [] for a member that was added later`,
    );
  }

  onCrash(member: DrivenMember): void {
    if (member.raft === null) return;
    this.#rulebook.onCrash(member);
    member.raft = null;
  }

  /** Checks a member's step against the rules, and throws a Violation if it breaks one. */
  onStep(member: DrivenMember, message: Message, effects: Effects): void {
    const rulebook = this.#rulebook;
    member.noteInput(message);
    if (message.type === 'Receive') this.#sent.check(member, message.rpc);
    if (message.type === 'Persisted') rulebook.onDurable(member, message.seq);
    member.noteEffects(message, effects);

    const { persist, commits, messages } = effects;
    for (const sent of messages) this.#sent.add(sent);
    for (const entry of [...(persist?.entries ?? []), ...commits])
      this.#checkUnchanged(member, entry);
    rulebook.ledger.shadow(member).applied = member.raft!.lastApplied;
    const copied = persist && { ...persist, entries: persist.entries.map(copyOf) };
    // The core ignores a message for another member, and so must the rules.
    const isForOther = message.type === 'Receive' && message.rpc.to !== member.id;
    rulebook.onStep(member, isForOther ? { type: 'Tick', at: message.at } : message, {
      ...effects,
      persist: copied,
    });
  }

  #checkUnchanged(member: DrivenMember, { index, term, data }: Entry): void {
    const recorded = this.#rulebook.ledger.find(index, term);
    if (recorded === null || hasSameBytes(recorded.entry.data, data)) return;
    throw violated(
      'DRIVER.transport',
      msg`${member} has bytes in the entry ${ref.entry(index, term)} that differ from the proposed bytes. The core keeps the buffers that it gets, so do not reuse them`,
    );
  }

  /** See `Progress.check`. */
  neglect(): Neglect | null {
    const running = [...this.members.values()].filter(({ raft }) => raft !== null);
    return this.#progress.check(running, this.#rulebook.ledger.now);
  }
}
