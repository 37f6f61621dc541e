/**
 * A start replays the log since the last snapshot with the code of that start. If the code has
 * changed, acknowledged commands could have another outcome. So a member records a hash of each
 * result, and of its state whenever members compare theirs, and stops if a replay differs.
 */
import { hash64, tryEncode } from '../../../codec/src/index.ts';
import type { Entry, Index } from '../../../core/src/index.ts';
import type { ReplayLog, ReplayRecord, StateMachine } from '../contract/ports.ts';
import { MemberStopped } from '../contract/stopped.ts';
import type { Member } from '../member.ts';
import type { Outcome } from '../state/execution.ts';
import { comparableDigest, versionOf } from './comparable.ts';

export class ReplayCheck {
  readonly #member: Member;
  readonly #machine: StateMachine;
  readonly #log: ReplayLog;
  /** The results of earlier starts, until the replay has passed the last of them. */
  readonly #results = new Map<Index, ReplayRecord>();
  #lastResult: Index = 0;
  /** Only the newest record of a state is checked, since each costs a digest. */
  #state: ReplayRecord | null = null;

  constructor(member: Member, machine: StateMachine, log: ReplayLog) {
    this.#member = member;
    this.#machine = machine;
    this.#log = log;
    for (const record of log.take()) {
      if (record.kind === 'state') this.#state = record;
      else {
        this.#results.set(record.index, record);
        this.#lastResult = Math.max(this.#lastResult, record.index);
      }
    }
  }

  /**
   * Called after an entry was applied, before it is answered. Returns the hash of its result, or 0 if
   * it has none. Throws MemberStopped.
   */
  checkResult({ index, checksum }: Entry, outcome: Outcome): number {
    const isOfPause = this.#isOfPause(outcome);
    const hash = isOfPause ? null : this.#hashOf(outcome);
    if (!isOfPause) this.#compare(index, checksum, hash);
    if (index >= this.#lastResult && this.#results.size > 0) this.#results.clear();
    if (index === this.#state?.index) this.#checkState(this.#state);
    return hash ?? 0;
  }

  /** A pause answers with the names of switches, which a definition cannot hash. */
  #isOfPause({ value }: Outcome): boolean {
    const isDefined = this.#member.state.definition !== undefined;
    return isDefined && Array.isArray(value) && typeof value[0] === 'string';
  }

  #compare(index: Index, checksum: number, hash: number | null): void {
    const recorded = this.#results.get(index);
    // Members with old copies of their disks can replace committed entries.
    if (recorded?.subject === checksum) {
      if (recorded.hash !== hash) throw differs(`entry ${index} has another result`);
    } else if (hash !== null) this.#log.add({ kind: 'result', index, subject: checksum, hash });
  }

  noteState(index: Index, version: number, hash: number): void {
    if (index <= (this.#state?.index ?? 0)) return;
    this.#state = { kind: 'state', index, subject: version, hash };
    this.#log.add(this.#state);
  }

  #checkState({ index, subject, hash }: ReplayRecord): void {
    if (subject !== versionOf(this.#machine)) return;
    const digest = comparableDigest(this.#machine, this.#member.state);
    if (digest !== null && digest.lo !== hash)
      throw differs(`entry ${index} leads to another state`);
  }

  /** Null if the entry has no result, or one that is not of the machine. */
  #hashOf({ refused, value }: Outcome): number | null {
    if (refused !== null) return hash64(refused).lo;
    const { definition } = this.#member.state;
    if (value === undefined) return null;
    if (definition !== undefined) {
      return Array.isArray(value) ? definition.digestOfResult(value) : null;
    }
    const encoded = tryEncode(value);
    return encoded.ok ? hash64(encoded.bytes).lo : null;
  }
}

function differs(what: string): MemberStopped {
  return new MemberStopped(
    'REPLAY_DIFFERS',
    `${what} than when this member first applied it: the state machine has changed, or is not deterministic.`,
  );
}
