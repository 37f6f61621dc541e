/** The messages between the members of a schedule, which stay until a step delivers them. */

import type { Flight } from '../../engine/link.ts';
import { CLIENT_TYPES } from '../contract.ts';
import type { ProtocolWorld } from '../world.ts';
import type { Delivery } from './step.ts';

/** `id` and `position` tell which step has sent it. */
interface Letter extends NonNullable<Delivery['source']> {
  readonly flight: Flight;
  /** Its position among all messages. */
  readonly number: number;
  isDelivered: boolean;
}

/** What one link has carried. */
interface Box {
  /** By type, in the order of their ordinals. */
  readonly letters: (Letter[] | undefined)[];
  /** The highest number among the messages that it has delivered. */
  last: number;
}

export class Mail {
  readonly #world: ProtocolWorld;
  readonly #classes: ReadonlySet<string>;
  /** By sender and receiver. */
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

  /** `to` is the id of the step's member. */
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

/** If the source of a message has been removed, the newest message of its type stands in. */
function sentBy(
  { id, position }: Pick<Letter, 'id' | 'position'>,
  letters: readonly Letter[],
): Letter | undefined {
  return (
    letters.findLast((one) => one.id === id && one.position === position) ??
    letters.findLast(({ isDelivered }) => !isDelivered)
  );
}
