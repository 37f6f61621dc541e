/**
 * Links that are slow, but work. Each keeps one delay for a whole run, so its receiver hears
 * everything in order, and always too late. The strategies alone either deliver a message soon, or
 * hold back a link's messages until a partition ends.
 */

import type { StreamDraw } from '../workloads/user-workload.ts';
import type { SentMessage } from './target.ts';

export class SlowLinks {
  readonly #size: number;
  /** For each link, the number of steps by which it delays a message. */
  readonly #delays: readonly number[];
  /** The delayed messages, in the order of sending. */
  #waiting: { readonly message: SentMessage; readonly due: number }[] = [];
  #now = 0;

  constructor(size: number, draw: StreamDraw) {
    this.#size = size;
    this.#delays = drawDelays(size, draw);
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  /** Keeps a new message if its link is slow. Returns false if it is not. */
  delay(message: SentMessage): boolean {
    const delay = this.#delays[message.from * this.#size + message.to]!;
    if (delay > 0) this.#waiting.push({ message, due: this.#now + delay });
    return delay > 0;
  }

  /** Lets some steps pass, and appends the messages whose delay is over to `arrived`. */
  advance(steps: number, arrived: SentMessage[]): void {
    this.#now += steps;
    if (this.isEmpty) return;
    for (const { message, due } of this.#waiting) if (due <= this.#now) arrived.push(message);
    this.#waiting = this.#waiting.filter(({ due }) => due > this.#now);
  }
}

/** Slows down some links at random, or those from one member, or those to it. */
function drawDelays(size: number, draw: StreamDraw): number[] {
  // A broadcast and its answers take about four steps per member.
  const longest = size * draw.pick([4, 12, 40]);
  const shape = draw.pick(['some', 'some', 'from', 'to'] as const);
  const member = draw.integer(0, size - 1);
  return Array.from({ length: size * size }, (_, link) => {
    const end = shape === 'from' ? Math.floor(link / size) : link % size;
    const isSlow = shape === 'some' ? draw.chance(0.35) : end === member;
    return isSlow ? draw.integer(1, longest) : 0;
  });
}
