/**
 * The tree that JSON and EDN are read into. Each part knows its place, so that a complaint can name
 * line and column.
 */
import type { Scanner } from './scanner.ts';

/** 1-based; columns count UTF-16 code units. */
export interface Place {
  readonly line: number;
  readonly column: number;
}

export type Node = { readonly place: Place } & (
  | { readonly kind: 'literal'; readonly value: null | boolean | number | string }
  /** `name` is without its colon, for a keyword. */
  | { readonly kind: 'keyword' | 'symbol'; readonly name: string }
  /** A number that no double holds is text. */
  | { readonly kind: 'character' | 'number'; readonly text: string }
  /** `#inst "2026-01-01"` */
  | { readonly kind: 'tagged'; readonly tag: string; readonly text: string }
  | { readonly kind: 'vector' | 'list' | 'set'; readonly items: readonly Node[] }
  | { readonly kind: 'map'; readonly entries: readonly (readonly [Node, Node])[] }
);

/** Thrown by the readers and by `plain`. */
export class SyntaxFault extends Error {
  readonly place: Place;

  constructor(sentence: string, place: Place) {
    super(sentence);
    this.place = place;
  }
}

export type ReadResult =
  | { readonly ok: true; readonly nodes: readonly Node[] }
  | { readonly ok: false; readonly sentence: string; readonly place: Place };

/** Runs `read` to the end of the text, and gives its fault as a value. */
export function faultIn(scanner: Scanner, read: () => void): SyntaxFault | null {
  try {
    read();
    return null;
  } catch (fault) {
    if (fault instanceof SyntaxFault) return fault;
    throw fault;
  } finally {
    scanner.release();
  }
}
