/** Reads rows page by page, and passes each page to the function that waits for it. */
import type { RowStore } from '../contract/ports.ts';
import type { Row } from '../contract/rows.ts';

type Take = (page: readonly Row[], isLast: boolean) => void;

export class RowReads {
  readonly #store: RowStore;
  readonly #pageRows: number;
  readonly #waiting = new Map<number, Take>();
  #lastToken = 0;

  /** `pageRows` is the maximum number of rows in a page. */
  constructor(store: RowStore, pageRows = 512) {
    this.#store = store;
    this.#pageRows = pageRows;
  }

  /** A new token for any call of the store. */
  token(): number {
    return ++this.#lastToken;
  }

  /** Starts a read of a frozen view, or of the live rows if `view` is 0. Returns its token. */
  read(
    view: number,
    from: string,
    before: string,
    take: Take,
    most = this.#pageRows,
    withContents = true,
  ): number {
    const token = this.token();
    this.#waiting.set(token, take);
    this.#store.read(token, view, from, before, most, withContents);
    return token;
  }

  /** Passes a page to its reader, unless the read was forgotten. */
  arrived(token: number, page: readonly Row[], isLast: boolean): void {
    const take = this.#waiting.get(token);
    this.#waiting.delete(token);
    take?.(page, isLast);
  }

  isWaiting(token: number): boolean {
    return this.#waiting.has(token);
  }

  /** Abandons a read, whose result or failure is then ignored. */
  forget(token: number): void {
    this.#waiting.delete(token);
  }

  forgetAll(): void {
    this.#waiting.clear();
  }
}
