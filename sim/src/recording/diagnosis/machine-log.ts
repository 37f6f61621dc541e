/**
 * What the machines of a run applied, and the latest entry that two members applied with different
 * outcomes, or one member before and after a restart.
 */
import type { Entry, Index, SnapshotMetadata } from '../../../../packages/core/src/index.ts';
import type { Digest, MemberView, Observer } from '../../plan/observer.ts';
import { isEqual } from '../../values/equality.ts';
import type { EventNumber } from '../format/recording.ts';
import type { StateDump } from './inspector.ts';

/** A member that has reached an index. */
export interface Side {
  /** Its name. */
  readonly member: string;
  readonly event: EventNumber;
  readonly digest: Digest;
  /** The result of applying the entry; absent if the member got there by a snapshot. */
  readonly answer?: { readonly value: unknown };
  /** The last index of the snapshot that it restored since its boot, or 0. */
  readonly restored: Index;
  /** Its state, if that is known without another run. */
  readonly dump?: StateDump;
}

export interface Disagreement {
  readonly index: Index;
  /** The command or query, for people. Default: the entry at the index. */
  readonly request?: string;
  readonly sides: readonly [Side, Side];
}

export class MachineLog implements Observer {
  disagreement: Disagreement | null = null;
  /** By index: the member that reached it first. */
  readonly first = new Map<Index, Side>();
  readonly entries = new Map<Index, Entry>();
  /** By `session/sequence`: where that command was executed. */
  readonly executed = new Map<string, Index>();
  /** The entries that were duplicates, or of an expired session. */
  readonly skipped = new Set<Index>();
  readonly #moment: { readonly event: EventNumber };
  readonly #restored = new Map<string, Index>();

  constructor(moment: { readonly event: EventNumber }) {
    this.#moment = moment;
  }

  onBoot({ name }: MemberView): void {
    this.#restored.delete(name);
  }

  onSession(_: MemberView, session: number, sequence: number, kind: string, index: Index): void {
    if (sequence === 0) return;
    if (kind === 'executed') this.executed.set(`${session}/${sequence}`, index);
    else this.skipped.add(index);
  }

  onApply({ name }: MemberView, entry: Entry, value: unknown, digest: Digest): void {
    if (!this.entries.has(entry.index)) this.entries.set(entry.index, entry);
    this.#reached(name, entry.index, { digest, answer: { value } });
  }

  onRestore({ name }: MemberView, snapshot: SnapshotMetadata, digest: Digest): void {
    const { lastIncludedIndex: index } = snapshot;
    this.#restored.set(name, index);
    this.#reached(name, index, { digest });
  }

  #reached(member: string, index: Index, state: Pick<Side, 'answer' | 'digest'>): void {
    const { event } = this.#moment;
    const side = { ...state, member, event, restored: this.#restored.get(member) ?? 0 };
    const first = this.first.get(index);
    if (first === undefined) this.first.set(index, side);
    else if (!agree(first, side)) this.disagreement = { index, sides: [first, side] };
  }
}

function agree(one: Side, other: Side): boolean {
  const isSame = one.digest.hi === other.digest.hi && one.digest.lo === other.digest.lo;
  return isSame && haveSameAnswer(one, other);
}

export function haveSameAnswer({ answer: one }: Side, { answer: other }: Side): boolean {
  return one === undefined || other === undefined || isEqual(one.value, other.value);
}
