/**
 * Named counters. Like every replicated state machine, this one is synchronous and deterministic,
 * so that all members compute the same state.
 */
import type { StateMachine } from 'seedraft';
import { z } from 'zod';

/** `['add', 'visits', 2]` returns the new value. */
export type Command = readonly [type: 'add', name: string, by: number];
/** `['read', 'visits']` returns the value. */
export type Query = readonly [type: 'read', name: string];

export class Counter implements StateMachine {
  inputSchemas = {
    command: z.tuple([z.literal('add'), z.string(), z.int()]),
    query: z.tuple([z.literal('read'), z.string()]),
  };

  #counts = new Map<string, number>();

  apply(command: unknown): number {
    const [, name, by] = command as Command;
    const value = (this.#counts.get(name) ?? 0) + by;
    this.#counts.set(name, value);
    return value;
  }

  query(query: unknown): number {
    const [, name] = query as Query;
    return this.#counts.get(name) ?? 0;
  }

  /** Copies the state now, since the chunks are read later, while commands are applied. */
  snapshot(): Iterator<unknown> {
    return [[...this.#counts]].values();
  }

  restore(chunks: Iterable<unknown>): void {
    this.#counts = new Map();
    for (const chunk of chunks) {
      for (const [name, value] of chunk as [string, number][]) this.#counts.set(name, value);
    }
  }
}
