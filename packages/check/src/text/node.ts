/**
 * The syntax tree of JSON and EDN. Each node has its position, so that an error can name line and
 * column.
 */
import type { Scanner } from './scanner.ts';

/** A position in a text, 1-based. Columns count UTF-16 code units. */
export interface Place {
  readonly line: number;
  readonly column: number;
}

export type Node = { readonly place: Place } & (
  | { readonly kind: 'literal'; readonly value: null | boolean | number | string }
  /** The name of a keyword is without its colon. */
  | { readonly kind: 'keyword' | 'symbol'; readonly name: string }
  /** A number that does not fit a double exactly is kept as text. */
  | { readonly kind: 'character' | 'number'; readonly text: string }
  /** `#inst "2026-01-01"` */
  | { readonly kind: 'tagged'; readonly tag: string; readonly text: string }
  | { readonly kind: 'vector' | 'list' | 'set'; readonly items: readonly Node[] }
  | { readonly kind: 'map'; readonly entries: readonly (readonly [Node, Node])[] }
);

/** Thrown by the readers and by `plain`. */
export class ParseError extends Error {
  readonly place: Place;

  constructor(message: string, place: Place) {
    super(message);
    this.place = place;
  }
}

export type ReadResult =
  | { readonly ok: true; readonly nodes: readonly Node[] }
  | { readonly ok: false; readonly sentence: string; readonly place: Place };

/** Runs `read`, and returns its ParseError, or null. */
export function catchParseError(scanner: Scanner, read: () => void): ParseError | null {
  try {
    read();
    return null;
  } catch (error) {
    if (error instanceof ParseError) return error;
    throw error;
  } finally {
    scanner.release();
  }
}
