/**
 * Checks what the manual promises of a graceful stop. A member may give up a step that hangs, so a
 * stop that has used a third of its time is excused from all but ending in time.
 */
import { isVoterIn, type Message } from '../../../../packages/core/src/index.ts';
import type { StopStep } from '../../../../packages/replica/src/index.ts';
import type { CheckId } from '../../violations/checks.ts';
import { msg, ref, type Text } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';
import type { World } from '../world.ts';

/** Checks one stop. Times are on the member's clock. */
export class StopRules {
  readonly #member: SimMember;
  readonly #world: World;
  readonly #since: number;
  readonly #limit: number;
  readonly #ledAtStart: boolean;
  /** Whether something has happened that may rightly end a handover. */
  #isDisturbed = false;
  #transfers = 0;
  #isDrained = false;
  #isClosed = false;

  constructor(member: SimMember, world: World, limit: number) {
    this.#member = member;
    this.#world = world;
    this.#since = member.clock();
    this.#limit = limit;
    this.#ledAtStart = member.raft!.role === 'leader';
  }

  get #elapsed(): number {
    return this.#member.clock() - this.#since;
  }

  get #hasTime(): boolean {
    return 3 * this.#elapsed < this.#limit;
  }

  onStep(message: Message): void {
    if (message.type === 'TransferLeadership') this.#transfers += 1;
    const isDeclined = message.type === 'Receive' && message.rpc.type === 'TimeoutNowReply';
    const isChange = message.type === 'PeerDown' || message.type === 'ChangeMembership';
    if (isDeclined || isChange || this.#transfers > 1) this.#isDisturbed = true;
  }

  onDrained(): void {
    this.#isDrained = true;
  }

  onStopStep(step: StopStep): void {
    if (step === 'drain') this.#checkHandover();
    else if (step === 'snapshot') this.#checkWayBack();
    if (step !== 'close') return;
    this.#isClosed = true;
    this.#checkArchive();
    if (!this.#hasTime) return;
    if (!this.#isDrained)
      this.#fail('S23.stop-drain', msg`${this.#member} stops while clients wait for its answers`);
    this.#checkSaved();
  }

  onIdle(at: number): void {
    const end = this.#since + this.#limit;
    if (this.#isClosed || (at < end && this.#member.replica!.deadline <= end)) return;
    this.#fail(
      'S23.stop-time',
      msg`${this.#member} is still stopping after ${this.#elapsed} ms, and will not end within its limit of ${this.#limit} ms`,
    );
  }

  #checkHandover(): void {
    const { raft, settings } = this.#member;
    const patience = Math.min(settings.electionTimeoutMin, settings.transferTimeout);
    if (!this.#ledAtStart || raft!.role !== 'leader' || this.#isDisturbed) return;
    if (this.#elapsed >= patience || raft!.configuration.outgoing !== null) return;
    const successor = raft!
      .status()
      .followers.find(
        ({ id, state, matchIndex, silentFor }) =>
          isVoterIn(raft!.configuration, id) &&
          state === 'replicate' &&
          matchIndex === raft!.log.lastIndex &&
          silentFor + this.#elapsed < patience,
      );
    if (successor === undefined || !isVoterIn(raft!.configuration, raft!.id)) return;
    this.#fail(
      'S23.stop-handover',
      msg`${this.#member} stops as the leader, although ${ref.member(successor.id)} could take over`,
    );
  }

  #checkWayBack(): void {
    const { raft, replica, checks } = this.#member;
    const version = versionOf(this.#member);
    if (replica!.dispute !== null) return;
    const older = raft!.configuration.members
      .map(({ id }) => this.#world.roster!.member(id))
      .find((other) => other.isRunning && versionOf(other) < version);
    if (older === undefined && checks.snapshotVersion >= version) return;
    this.#fail(
      'S23.stop-rollback',
      older === undefined
        ? msg`${this.#member} takes the first snapshot of version ${version} as it stops, which prevents a rollback`
        : msg`${this.#member} takes a snapshot of version ${version} as it stops, although ${older} runs an older one`,
    );
  }

  /** With a later version, the rule about rollbacks comes first. */
  #checkSaved(): void {
    const member = this.#member;
    const { raft, replica, machine, store, checks, diskFaults } = member;
    const { appliedIndex, whyNoReads } = replica!;
    if (whyNoReads !== null || diskFaults !== 'none' || checks.hasSnapshotFailed) return;
    if (raft!.repairUntil > 0 || checks.isInstalling || raft!.deliveredIndex > appliedIndex) return;
    const isReplayed = !machine!.isKeyValueStore && !member.hasTables && versionOf(member) === 1;
    const needed = isReplayed ? appliedIndex : checks.indexOfMove;
    const saved = Math.max(store!.sealedIndex, raft!.snapshot?.lastIncludedIndex ?? 0);
    if (saved >= needed || appliedIndex < needed || !checks.hasConfiguration) return;
    this.#fail(
      'S23.stop-snapshot',
      msg`${member} stops without a snapshot of index ${ref.index(needed)}, so its next start ${isReplayed ? 'replays old commands' : 'still needs the state on disk'}`,
    );
  }

  #checkArchive(): void {
    const member = this.#member;
    const isWarned = Boolean(member.replica!.archiveStatus(0)?.pendingEntries);
    if (isWarned ? !this.#hasTime : !this.#world.roster.archive?.lacksLastEntry(member)) return;
    this.#fail(
      'S23.stop-archive',
      msg`${member} stops after ${this.#elapsed} ms, although the archive lacks entries that it has applied`,
    );
  }

  #fail(check: CheckId, text: Text): void {
    if (this.#world.rules?.includes('S23') ?? true) throw violated(check, text);
  }
}

export const versionOf = ({ machine }: SimMember): number => machine?.machineInfo?.version ?? 1;
