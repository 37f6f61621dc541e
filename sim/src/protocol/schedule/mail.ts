/** The messages between the members of a schedule, which stay until a step delivers them. */

import type { Flight } from '../../engine/link.ts';
import { CLIENT_TYPES } from '../contract.ts';
import type { ProtocolWorld } from '../world.ts';
import type { Delivery } from './step.ts';

interface Letter {
  readonly flight: Flight;
  readonly source: NonNullable<Delivery['source']>;
  /** Its position among all messages. */
  readonly number: number;
  isDelivered: boolean;
}

const keyOf = (from: number, to: number, type: number): number => (from << 16) | (to << 8) | type;

export class Mail {
  readonly #world: ProtocolWorld;
  readonly #classes: ReadonlySet<string>;
  /** By link and type, in the order of their ordinals. */
  readonly #letters = new Map<number, Letter[]>();
  /** By link: the number of the last message that it has delivered. */
  readonly #last = new Map<unknown, number>();
  #count = 0;

  /** `classes` are the faults that the protocol tolerates. */
  constructor(world: ProtocolWorld, classes: ReadonlySet<string>) {
    this.#world = world;
    this.#classes = classes;
  }

  post(flight: Flight, id: number | undefined): void {
    const { from, to } = flight.link!;
    const key = keyOf(from, to, flight.type);
    const letters = this.#letters.get(key) ?? [];
    if (letters.length === 0) this.#letters.set(key, letters);
    const before = letters.at(-1)?.source;
    const position = before !== undefined && before.id === id ? before.position + 1 : 0;
    this.#count += 1;
    letters.push({ flight, source: { id, position }, number: this.#count, isDelivered: false });
  }

  /** If the source of a message has been removed, the newest message of its type stands in. */
  take({ from, member, type, ordinal, source }: Delivery): Letter | undefined {
    const { names, protocol } = this.#world;
    const number = CLIENT_TYPES.length + protocol.messages.indexOf(type);
    const key = keyOf(names.indexOf(from) + 1, names.indexOf(member) + 1, number);
    const letters = this.#letters.get(key) ?? [];
    const letter =
      source === undefined
        ? letters[ordinal ?? letters.length - 1]
        : (letters.findLast(
            (one) => one.source.id === source.id && one.source.position === source.position,
          ) ?? letters.findLast(({ isDelivered }) => !isDelivered));
    if (letter === undefined) return undefined;

    const { link } = letter.flight;
    const last = this.#last.get(link) ?? 0;
    const needs = letter.isDelivered ? 'duplicate' : letter.number < last ? 'reorder' : null;
    if (needs !== null && !this.#classes.has(needs)) return undefined;
    letter.isDelivered = true;
    this.#last.set(link, Math.max(last, letter.number));
    return letter;
  }
}
