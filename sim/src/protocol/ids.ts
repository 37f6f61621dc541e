/**
 * Generates the ids of requests and operations, in simulation and in deployment. An id is a
 * member's counter with the member's position in the lowest bits, so members need no coordination.
 * Counter values are reserved on disk before use. The counter's minimum grows with the date, so
 * that a member that has lost its disk does not reuse ids.
 */

/** The distance between two numbers of a member. It is above the largest number of members. */
export const ID_STEP = 32;
/** How many numbers a client gets at once. */
export const CLIENT_IDS = 256;

const RESERVED_AHEAD = 1 << 14;
const PER_MS = 64;
/** 1 January 2026, in ms since 1970. A counter's minimum grows with the time since then. */
const EPOCH = 1_767_225_600_000;

/**
 * Caps the counter's start at 2^47, so that half of the safe integers remain even with a bad clock.
 */
const MAX_START = 0x8000_0000_0000;

export const counterOfDate = (date: number): number => Math.min((date - EPOCH) * PER_MS, MAX_START);

/** The counter of one member, from a start to the next crash. */
export class IdCounter {
  readonly #position: number;
  next: number;
  /** The end of the reserved range, at which the counter resumes after a restart. */
  reserved: number;

  constructor(position: number, reserved: number, date: number) {
    this.#position = position;
    this.reserved = reserved;
    this.next = Math.max(reserved, counterOfDate(date));
  }

  /** Allocates `count` ids that are greater than `after`, and returns the first. */
  take(count: number, after = 0): number {
    const first = Math.max(this.next, Math.floor(after / ID_STEP) + 1);
    this.next = first + count;
    if (this.next > this.reserved) this.reserved = this.next + RESERVED_AHEAD;
    return first * ID_STEP + this.#position;
  }
}
