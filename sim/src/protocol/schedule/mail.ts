/** The messages between the members of a schedule, which stay until a step delivers them. */

import type { Flight } from '../../engine/link.ts';
import { CLIENT_TYPES } from '../contract.ts';
import type { ProtocolWorld } from '../world.ts';
import type { Delivery } from './step.ts';

/**
 * A sent message. `id` identifies the step that sent it. `position` is its index among that step's
 * messages of the same type on the same link.
 */
interface Letter extends NonNullable<Delivery['source']> {
  readonly flight: Flight;
  /** Its position among all messages. */
  readonly number: number;
  isDelivered: boolean;
}

/** The messages that were sent on one link. */
interface Box {
  /** Indexed by message type, and then in the order of sending. */
  readonly letters: (Letter[] | undefined)[];
  /** The highest sequence number that this link has delivered. */
  last: number;
}

export class Mail {
  readonly #world: ProtocolWorld;
  readonly #classes: ReadonlySet<string>;
  /** Holds one box per link, indexed first by sender and then by receiver. */
  readonly #boxes: readonly (readonly Box[])[];
  #count = 0;

  /** `classes` are the faults that the protocol tolerates. */
  constructor(world: ProtocolWorld, classes: ReadonlySet<string>) {
    this.#world = world;
    this.#classes = classes;
    this.#boxes = world.names.map(() => world.names.map(() => ({ letters: [], last: 0 })));
  }

  post(flight: Flight, id: number | undefined): void {
    const { from, to } = flight.link!;
    const byType = this.#boxes[from - 1]![to - 1]!.letters;
    byType[flight.type] ??= [];
    const letters = byType[flight.type]!;
    const before = letters.at(-1);
    const position = before !== undefined && before.id === id ? before.position + 1 : 0;
    this.#count += 1;
    letters.push({ flight, id, position, number: this.#count, isDelivered: false });
  }

  /** `to` is the id of the member that receives the message. */
  take({ from, type, ordinal, source }: Delivery, to: number): Letter | undefined {
    const { names, protocol } = this.#world;
    const box = this.#boxes[names.indexOf(from)]![to - 1]!;
    const letters = box.letters[CLIENT_TYPES.length + protocol.messages.indexOf(type)] ?? [];
    const letter = source ? sentBy(source, letters) : letters[ordinal ?? letters.length - 1];
    if (letter === undefined) return undefined;

    const needs = letter.isDelivered ? 'duplicate' : letter.number < box.last ? 'reorder' : null;
    if (needs !== null && !this.#classes.has(needs)) return undefined;
    letter.isDelivered = true;
    box.last = Math.max(box.last, letter.number);
    return letter;
  }
}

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
