/** Compares what members answered with a replay of the log, which finds state that a class lost. */
import type { Entry, Index, SnapshotMetadata } from '../../../../packages/core/src/index.ts';
import type { StateMachine } from '../../../../packages/replica/src/index.ts';
import { Replay } from '../../machine/replay.ts';
import { acceptedInput } from '../../machine/system.ts';
import type { Digest, MemberView, Observer } from '../../plan/observer.ts';
import type { SimMember } from '../../raft/member.ts';
import { callText } from '../../values/show.ts';
import type { RecordedOperation } from '../format/recording.ts';
import type { Watch } from './evidence.ts';
import { PLAIN_INSPECTOR } from './inspector.ts';
import { type Disagreement, haveSameAnswer, type Side } from './machine-log.ts';
import { code } from './text.ts';

type Asked = Pick<RecordedOperation, 'f' | 'index' | 'input' | 'member' | 'readOnly'>;

/**
 * Returns the first of these operations that a replay answers differently, or null. `again`
 * runs the plan once more.
 */
export function comparedWithReplay(
  operations: readonly Asked[],
  create: () => StateMachine,
  again: (watch: Watch) => void,
): Disagreement | null {
  const asked = operations.filter(({ index }) => index > 0).sort((a, b) => a.index - b.index);
  let comparisons: readonly AnswerComparison[] = [];
  again(({ choices }) => {
    comparisons = asked.map((one) => new AnswerComparison(one, create(), () => choices.events - 1));
    return comparisons;
  });
  return comparisons.find(({ disagreement }) => disagreement !== null)?.disagreement ?? null;
}

class AnswerComparison implements Observer {
  disagreement: Disagreement | null = null;
  readonly #asked: Asked;
  readonly #replay: Replay;
  readonly #event: () => number;
  readonly #restored = new Map<string, Index>();
  #right: Side | null = null;

  constructor(asked: Asked, machine: StateMachine, event: () => number) {
    this.#asked = asked;
    this.#replay = new Replay(machine);
    this.#event = event;
  }

  onBoot({ name }: MemberView): void {
    this.#restored.delete(name);
  }

  onApply(member: MemberView, entry: Entry, value: unknown, digest: Digest): void {
    const { index } = entry;
    if (index === this.#replay.index + 1 && index <= this.#asked.index) {
      const { machine } = this.#replay;
      const answer = this.#answer(machine, this.#replay.apply(entry));
      const name = 'a machine that applied every entry';
      this.#right = { member: name, event: -1, digest, restored: 0, ...answer };
      if (index === this.#asked.index)
        this.#right = { ...this.#right, dump: PLAIN_INSPECTOR.dump(machine) };
    }
    this.#reached(member, index, digest, value);
  }

  onRestore(member: MemberView, snapshot: SnapshotMetadata, digest: Digest): void {
    this.#restored.set(member.name, snapshot.lastIncludedIndex);
    if (this.#asked.readOnly) this.#reached(member, snapshot.lastIncludedIndex, digest, null);
  }

  #reached(member: MemberView, index: Index, digest: Digest, value: unknown): void {
    const { index: wanted, f, input, member: written } = this.#asked;
    const { machine } = member as SimMember;
    const { name } = member;
    if (index !== wanted || name !== written || machine === null || this.#right === null) return;
    const restored = this.#restored.get(name) ?? 0;
    const answer = this.#answer(machine, value);
    const side = { member: name, event: this.#event(), digest, restored, ...answer };
    if (haveSameAnswer(this.#right, side)) return;
    this.disagreement = { index, request: code(callText(f, input)), sides: [this.#right, side] };
  }

  /**
   * Returns the answer of a machine, with the same time for every query. There is none if the
   * machine rejects the model's input as a query.
   */
  #answer(machine: StateMachine, value: unknown): Pick<Side, 'answer'> {
    const { readOnly, input, index } = this.#asked;
    if (!readOnly) return { answer: { value } };
    try {
      const query = acceptedInput(machine, 'query', input);
      return { answer: { value: machine.query(query, { index, time: 0 }) } };
    } catch {
      return {};
    }
  }
}
