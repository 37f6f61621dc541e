/** Reads rows page by page, and passes each page to the function that waits for it. */
import type { RowStore } from '../contract/ports.ts';
import type { Row } from '../contract/rows.ts';

type Take = (page: readonly Row[], isLast: boolean) => void;

export class RowReads {
  readonly #store: RowStore;
  readonly #pageRows: number;
  readonly #waiting = new Map<number, Take>();
  #lastToken = 0;

  /** `pageRows`: most rows of one page. */
  constructor(store: RowStore, pageRows = 512) {
    this.#store = store;
    this.#pageRows = pageRows;
  }

  /** A new token for any call of the store. */
  token(): number {
    return ++this.#lastToken;
  }

  /** `view` 0: the rows as they are. Returns the token of the read. */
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

  /** Ignores pages for which nobody waits any more. */
  arrived(token: number, page: readonly Row[], isLast: boolean): void {
    const take = this.#waiting.get(token);
    this.#waiting.delete(token);
    take?.(page, isLast);
  }

  isWaiting(token: number): boolean {
    return this.#waiting.has(token);
  }

  /** Nobody waits for it any more, and it may fail. */
  forget(token: number): void {
    this.#waiting.delete(token);
  }

  forgetAll(): void {
    this.#waiting.clear();
  }
}
