/**
 * The event queue: a binary heap on (time, sequence). Events with equal times run in the order in
 * which they were scheduled, so that a run does not depend on the heap. Slots are reused and fields
 * are kept in typed arrays, so scheduling allocates nothing.
 */

/** Many queues stay nearly empty, and V8 allocates a typed array of up to 64 bytes cheaply. */
const FIRST_SLOTS = 8;

/** To clear it, create a new one. `pop` provides the fields of an event until the next `pop`. */
export class EventQueue {
  // The heap, as parallel arrays, so that sifting touches only times, sequences and slot numbers.
  #heapTime = new Float64Array(FIRST_SLOTS);
  #heapSequence = new Float64Array(FIRST_SLOTS);
  #heapSlot = new Int32Array(FIRST_SLOTS);
  #size = 0;
  #sequence = 0;

  // Slots.
  #kinds = new Int32Array(FIRST_SLOTS);
  #as = new Int32Array(FIRST_SLOTS);
  #bs = new Int32Array(FIRST_SLOTS);
  #items: unknown[] = new Array<unknown>(FIRST_SLOTS).fill(null);
  #free = new Int32Array(FIRST_SLOTS);
  #freeCount = FIRST_SLOTS;

  /** Time of the last popped event. */
  time = 0;
  kind = 0;
  a = 0;
  b = 0;
  item: unknown = null;

  constructor() {
    for (let slot = 0; slot < FIRST_SLOTS; slot += 1) this.#free[slot] = FIRST_SLOTS - 1 - slot;
  }

  get size(): number {
    return this.#size;
  }

  /** Time of the next event; Infinity if there is none. */
  get nextTime(): number {
    return this.#size === 0 ? Infinity : this.#heapTime[0]!;
  }

  /** `a` and `item` of the next event, if there is one. */
  get nextA(): number {
    return this.#as[this.#heapSlot[0]!]!;
  }
  get nextItem(): unknown {
    return this.#items[this.#heapSlot[0]!];
  }

  /**
   * `time` in integer microseconds. `kind`, `a` and `b` are small integers that the scheduler
   * defines.
   */
  push(time: number, kind: number, a: number, b: number, item: unknown): void {
    // NaN has no defined order, and an event at Infinity would never run.
    if (!(time < Infinity)) throw new Error(`an event of kind ${kind} was scheduled at ${time}`);

    if (this.#freeCount === 0) this.#grow();
    this.#freeCount -= 1;
    const slot = this.#free[this.#freeCount]!;
    this.#kinds[slot] = kind;
    this.#as[slot] = a;
    this.#bs[slot] = b;
    this.#items[slot] = item;

    this.#siftUp(this.#size, time, this.#sequence, slot);
    this.#size += 1;
    this.#sequence += 1;
  }

  /** Removes the next event and provides its fields; false if there is none. */
  pop(): boolean {
    if (this.#size === 0) return false;
    const slot = this.#heapSlot[0]!;
    this.time = this.#heapTime[0]!;
    this.kind = this.#kinds[slot]!;
    this.a = this.#as[slot]!;
    this.b = this.#bs[slot]!;
    this.item = this.#items[slot];

    this.#items[slot] = null;
    this.#free[this.#freeCount] = slot;
    this.#freeCount += 1;
    this.#size -= 1;
    if (this.#size > 0) this.#siftDown();
    return true;
  }

  /**
   * Moves events of this kind and `a` that are later than `latest` to that time, in their old
   * order. Clears the fields of the last popped event.
   */
  hasten(kind: number, a: number, latest: number): void {
    const events: [time: number, kind: number, a: number, b: number, item: unknown][] = [];
    while (this.pop()) events.push([this.time, this.kind, this.a, this.b, this.item]);
    for (const event of events) {
      if (event[1] === kind && event[2] === a) event[0] = Math.min(event[0], latest);
      this.push(...event);
    }
  }

  #siftUp(from: number, time: number, sequence: number, slot: number): void {
    const times = this.#heapTime;
    const sequences = this.#heapSequence;
    const slots = this.#heapSlot;
    let hole = from;
    while (hole > 0) {
      const parent = (hole - 1) >> 1;
      // With equal times, the event with the lower sequence stays ahead.
      if (times[parent]! <= time) break;
      times[hole] = times[parent]!;
      sequences[hole] = sequences[parent]!;
      slots[hole] = slots[parent]!;
      hole = parent;
    }
    times[hole] = time;
    sequences[hole] = sequence;
    slots[hole] = slot;
  }

  /** The last leaf takes the place of the root. */
  #siftDown(): void {
    const times = this.#heapTime;
    const sequences = this.#heapSequence;
    const slots = this.#heapSlot;
    const size = this.#size;
    const time = times[size]!;
    const sequence = sequences[size]!;
    const slot = slots[size]!;

    let hole = 0;
    for (;;) {
      let child = 2 * hole + 1;
      if (child >= size) break;
      const right = child + 1;
      if (right < size && this.#before(right, child)) child = right;
      const childTime = times[child]!;
      if (childTime > time || (childTime === time && sequences[child]! > sequence)) break;
      times[hole] = childTime;
      sequences[hole] = sequences[child]!;
      slots[hole] = slots[child]!;
      hole = child;
    }
    times[hole] = time;
    sequences[hole] = sequence;
    slots[hole] = slot;
  }

  #before(x: number, y: number): boolean {
    const timeX = this.#heapTime[x]!;
    const timeY = this.#heapTime[y]!;
    if (timeX !== timeY) return timeX < timeY;
    return this.#heapSequence[x]! < this.#heapSequence[y]!;
  }

  #grow(): void {
    const before = this.#kinds.length;
    const after = before * 2;
    this.#heapTime = grownFloats(this.#heapTime, after);
    this.#heapSequence = grownFloats(this.#heapSequence, after);
    this.#heapSlot = grownInts(this.#heapSlot, after);
    this.#kinds = grownInts(this.#kinds, after);
    this.#as = grownInts(this.#as, after);
    this.#bs = grownInts(this.#bs, after);
    this.#free = grownInts(this.#free, after);
    for (let slot = after - 1; slot >= before; slot -= 1) {
      this.#items.push(null);
      this.#free[this.#freeCount] = slot;
      this.#freeCount += 1;
    }
  }
}

function grownFloats(from: Float64Array, length: number): Float64Array<ArrayBuffer> {
  const to = new Float64Array(length);
  to.set(from);
  return to;
}

function grownInts(from: Int32Array, length: number): Int32Array<ArrayBuffer> {
  const to = new Int32Array(length);
  to.set(from);
  return to;
}
