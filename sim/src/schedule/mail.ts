/** The messages between the members of a schedule, which stay until a step delivers them. */

import type { Flight, Link } from '../engine/link.ts';
import type { MessageStep } from './step.ts';

/**
 * A sent message. `id` identifies the step that sent it. `position` is its index among that step's
 * messages of the same type on the same link.
 */
interface Letter extends NonNullable<MessageStep['source']> {
  readonly flight: Flight;
  /** Its position among all messages. */
  readonly number: number;
  isDelivered: boolean;
  /** True if no step can deliver it any more. */
  isGone: boolean;
}

/** The messages that were sent on one link. */
interface Box {
  /** By type, in the order of sending. */
  readonly letters: Map<string, Letter[]>;
  /** The highest number of a message that this link has delivered. */
  last: number;
}

export class Mail {
  readonly #boxes = new Map<Link, Box>();
  #count = 0;

  post(flight: Flight, type: string, id: number | undefined): void {
    const box = this.#boxes.getOrInsertComputed(flight.link!, emptyBox);
    const letters = box.letters.getOrInsertComputed(type, noLetters);
    const before = letters.at(-1);
    const position = before !== undefined && before.id === id ? before.position + 1 : 0;
    this.#count += 1;
    letters.push({ flight, id, position, number: this.#count, isDelivered: false, isGone: false });
  }

  /** Returns the message that a step means, if it is in transit. */
  find(link: Link, { type, ordinal, source }: MessageStep): Letter | undefined {
    const letters = this.#boxes.get(link)?.letters.get(type) ?? [];
    const letter = source ? sentBy(source, letters) : letters[ordinal ?? letters.length - 1];
    return letter?.isGone ? undefined : letter;
  }

  /** Returns the fault of the network that it takes to deliver this message now, if any. */
  faultOf({ flight, number, isDelivered }: Letter): 'duplicate' | 'reorder' | null {
    if (isDelivered) return 'duplicate';
    return number < this.#boxes.get(flight.link!)!.last ? 'reorder' : null;
  }

  markDelivered(letter: Letter): void {
    const box = this.#boxes.get(letter.flight.link!)!;
    letter.isDelivered = true;
    box.last = Math.max(box.last, letter.number);
  }
}

const emptyBox = (): Box => ({ letters: new Map(), last: 0 });
const noLetters = (): Letter[] => [];

/**
 * Finds the message that a step sent. If there is none, for example because the step was removed,
 * returns the newest undelivered message of the same type.
 */
function sentBy(
  { id, position }: Pick<Letter, 'id' | 'position'>,
  letters: readonly Letter[],
): Letter | undefined {
  return (
    letters.findLast((one) => one.id === id && one.position === position) ??
    letters.findLast(({ isDelivered }) => !isDelivered)
  );
}
