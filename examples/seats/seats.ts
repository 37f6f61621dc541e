/** The seats of a theatre, the same on every member. The first guest who books a seat keeps it. */
import type { StateMachine } from 'seedraft';
import { z } from 'zod';

export class Seats implements StateMachine {
  inputSchemas = {
    command: z.tuple([z.string(), z.string()]),
    query: z.string(),
  };

  #guests = new Map<string, string>();

  /** Books `[seat, guest]`, and returns the guest who has the seat. */
  apply(command: unknown): string {
    const [seat, guest] = command as readonly [string, string];
    if (!this.#guests.has(seat)) this.#guests.set(seat, guest);
    return this.#guests.get(seat)!;
  }

  /** Returns who has this seat, or null. */
  query(seat: unknown): string | null {
    return this.#guests.get(seat as string) ?? null;
  }

  snapshot(): Iterator<unknown> {
    return [...this.#guests].values();
  }

  restore(chunks: Iterable<unknown>): void {
    this.#guests = new Map(chunks as Iterable<[string, string]>);
  }
}
