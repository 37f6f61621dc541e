/**
 * Orders the history of a FIFO queue without a search. Every order of concurrent enqueues is another
 * state, so a search fails on a long queue. But if all items differ, each one has a known enqueue
 * and dequeue, and the items can be passed through the queue one by one, each as early as possible.
 *
 * If that gets stuck, the items that are to blame make a smaller history. A legal history stays
 * legal without all operations on some of its items, so an illegal part proves the whole illegal.
 */
import { canonical } from '../canonical.ts';
import type { Operation, Shortcut } from '../history.ts';

/**
 * One item's way through the queue. A dequeue that found the queue empty counts as an item that
 * enters and leaves at the same time, and is both of its operations.
 */
interface Passage {
  readonly enqueue: Operation;
  /** Null if no answer shows the item. It stayed, or a dequeue without an answer took it. */
  readonly dequeue: Operation | null;
  readonly entersBy: number;
  readonly leavesBy: number;
}

/** Returns null unless all items differ, and none is null. The queue must be empty at first. */
export function orderOfQueue(operations: readonly Operation[]): Shortcut | null {
  const enqueues = new Map<string, Operation>();
  for (const one of operations.filter(({ f }) => f === 'enqueue')) {
    const item = canonical(one.input ?? null);
    if (item === canonical(null) || enqueues.has(item)) return null;
    enqueues.set(item, one);
  }

  const dequeues = operations.filter(({ f }) => f === 'dequeue');
  const unanswered = dequeues.filter(({ output }) => output === undefined);
  if (unanswered.some(({ returned }) => returned !== Infinity)) return null;

  const takenBy = new Map<Operation, Operation>();
  for (const one of dequeues.filter(({ output }) => output !== undefined)) {
    const enqueue = one.output === null ? one : enqueues.get(canonical(one.output));
    if (enqueue === undefined) return { suspects: [one] };
    const earlier = takenBy.get(enqueue);
    if (earlier !== undefined) return { suspects: [enqueue, earlier, one] };
    takenBy.set(enqueue, one);
  }

  const unseen = [...enqueues.values()].filter(
    (one) => !takenBy.has(one) && one.returned !== Infinity,
  );
  const passages = [...takenBy.keys(), ...unseen].map((enqueue): Passage => {
    const dequeue = takenBy.get(enqueue) ?? null;
    const leavesBy = dequeue?.returned ?? Infinity;
    return { enqueue, dequeue, entersBy: Math.min(enqueue.returned, leavesBy), leavesBy };
  });
  return new Schedule(passages, unanswered).complete();
}

const isEmptyDequeue = ({ enqueue, dequeue }: Passage): boolean => enqueue === dequeue;

/** Sorts into a stack, whose last element has the earliest time. */
const stackOf = <T>(all: readonly T[], timeOf: (one: T) => number): T[] =>
  [...all].sort((one, other) => timeOf(other) - timeOf(one));

class Schedule {
  readonly #byInvocation: Passage[];
  readonly #byEntry: Passage[];
  readonly #byExit: Passage[];
  readonly #unanswered: readonly Operation[];
  /** The dequeues without an answer that have not been given an item. */
  readonly #spare: Operation[];
  /** The items whose enqueue has begun by the time at which the next item must have entered. */
  readonly #candidates = new Set<Passage>();
  readonly #placed = new Set<Passage>();
  readonly #suspects = new Set<Passage>();
  readonly #points: { readonly operation: Operation; readonly time: number }[] = [];
  #lastEntry = -Infinity;
  #lastExit = -Infinity;

  constructor(passages: readonly Passage[], unanswered: readonly Operation[]) {
    const seen = passages.filter(({ dequeue }) => dequeue !== null);
    this.#byInvocation = stackOf(seen, ({ enqueue }) => enqueue.invoked);
    this.#byEntry = stackOf(passages, ({ entersBy }) => entersBy);
    this.#byExit = stackOf(seen, ({ leavesBy }) => leavesBy);
    this.#unanswered = unanswered;
    this.#spare = stackOf(unanswered, ({ invoked }) => invoked);
  }

  complete(): Shortcut {
    for (let leaving = this.#top(this.#byExit); leaving; leaving = this.#top(this.#byExit)) {
      const entering = this.#top(this.#byEntry)!;
      const next = this.#choose(entering.entersBy, leaving.leavesBy);
      if (next !== undefined) {
        this.#place(next, next.dequeue);
        continue;
      }

      // `entering` is in the way of `leaving`, so only a dequeue without an answer can help.
      this.#blame(entering, leaving);
      const spare = this.#spare.pop();
      if (entering.dequeue !== null || spare === undefined || spare.invoked > leaving.leavesBy)
        return { suspects: this.#suspectOperations() };
      this.#place(entering, spare);
    }

    for (let stays = this.#top(this.#byEntry); stays; stays = this.#top(this.#byEntry))
      this.#place(stays, null);
    // The sort is stable, so operations at one time keep the order of their items.
    const points = this.#points.sort((one, other) => one.time - other.time);
    return { order: points.map(({ operation }) => operation) };
  }

  #top(stack: Passage[]): Passage | undefined {
    while (stack.length > 0 && this.#placed.has(stack.at(-1)!)) stack.pop();
    return stack.at(-1);
  }

  /** Returns an item that makes no other one late: an empty dequeue, or else the first to leave. */
  #choose(entersBy: number, leavesBy: number): Passage | undefined {
    while ((this.#byInvocation.at(-1)?.enqueue.invoked ?? Infinity) <= entersBy)
      this.#candidates.add(this.#byInvocation.pop()!);
    let first: Passage | undefined;
    for (const one of this.#candidates) {
      if (isEmptyDequeue(one)) {
        if (this.#lastExit <= entersBy) return one;
      } else if (one.dequeue!.invoked <= (first?.dequeue?.invoked ?? leavesBy)) first = one;
    }
    return first;
  }

  #place(passage: Passage, dequeue: Operation | null): void {
    const { enqueue } = passage;
    this.#placed.add(passage);
    this.#candidates.delete(passage);
    this.#lastEntry = Math.max(this.#lastEntry, enqueue.invoked);
    if (isEmptyDequeue(passage)) this.#lastEntry = Math.max(this.#lastEntry, this.#lastExit);
    else this.#points.push({ operation: enqueue, time: this.#lastEntry });
    if (dequeue === null) return;
    this.#lastExit = Math.max(this.#lastExit, this.#lastEntry, dequeue.invoked);
    this.#points.push({ operation: dequeue, time: this.#lastExit });
  }

  #blame(entering: Passage, leaving: Passage): void {
    this.#suspects.add(entering).add(leaving);
    if (!isEmptyDequeue(leaving)) return;
    // These items have kept the queue from being empty earlier.
    for (const one of this.#placed) {
      if (one.dequeue !== null && one.dequeue.invoked > leaving.enqueue.invoked)
        this.#suspects.add(one);
    }
  }

  /** Every dequeue without an answer stays, since it may have taken one of the suspects. */
  #suspectOperations(): Operation[] {
    const own = [...this.#suspects].flatMap(({ enqueue, dequeue }) => [
      enqueue,
      dequeue ?? enqueue,
    ]);
    return [...new Set(own), ...this.#unanswered];
  }
}
