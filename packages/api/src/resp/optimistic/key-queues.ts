/**
 * Makes requests of this process that have a key in common take turns, in the order of their
 * arrival. The request whose turn it is may serve those behind it too.
 */

interface Place<Request> {
  /** Null for a claim. */
  readonly request: Request | null;
  readonly keys: Set<string>;
  /** For each of its keys the nearest request before it, and the nearest behind it. */
  readonly before: Set<Place<Request>>;
  readonly behind: Set<Place<Request>>;
}

/** Further keys that a line holds for a moment. Requests that arrive for them wait. */
export interface Claim {
  /** Returns false if a request outside the line has one of the keys. */
  take(keys: readonly string[]): boolean;
  release(): void;
}

export class KeyQueues<Request> {
  readonly #places = new Map<Request, Place<Request>>();
  readonly #last = new Map<string, Place<Request>>();
  readonly #onTurn: (request: Request) => void;

  constructor(onTurn: (request: Request) => void) {
    this.#onTurn = onTurn;
  }

  enter(request: Request, keys: readonly string[]): void {
    const place = placeOf(request, keys);
    this.#places.set(request, place);
    for (const key of place.keys) {
      const last = this.#last.get(key);
      if (last !== undefined) place.before.add(last);
      last?.behind.add(place);
      this.#last.set(key, place);
    }
    if (place.before.size === 0) this.#onTurn(request);
  }

  /** Yields `first`, and then each request that waits only for those before it in this sequence. */
  *lineOf(first: Request): Iterable<Request> {
    const line = new Set([this.#places.get(first)!]);
    for (const place of line) {
      yield place.request!;
      for (const next of place.behind) {
        if ([...next.before].every((earlier) => line.has(earlier))) line.add(next);
      }
    }
  }

  claim(line: readonly Request[]): Claim {
    const place = placeOf<Request>(null, []);
    const held = new Set(line.flatMap((request) => [...this.#places.get(request)!.keys]));
    const take = (keys: readonly string[]): boolean => {
      const further = keys.filter((key) => !held.has(key));
      if (further.some((key) => this.#last.has(key))) return false;
      for (const key of further) {
        held.add(key);
        place.keys.add(key);
        this.#last.set(key, place);
      }
      return true;
    };
    return { take, release: () => this.#remove([place]) };
  }

  /** Removes the first requests of a line, and gives the next ones their turns. */
  leave(served: readonly Request[]): void {
    const places = served.map((request) => this.#places.get(request)!);
    for (const request of served) this.#places.delete(request);
    this.#remove(places);
  }

  #remove(places: readonly Place<Request>[]): void {
    const ready = new Set<Place<Request>>();
    for (const place of places) {
      ready.delete(place);
      for (const key of place.keys) if (this.#last.get(key) === place) this.#last.delete(key);
      for (const next of place.behind) {
        next.before.delete(place);
        if (next.before.size === 0) ready.add(next);
      }
    }
    for (const { request } of ready) this.#onTurn(request!);
  }
}

function placeOf<Request>(request: Request | null, keys: readonly string[]): Place<Request> {
  return { request, keys: new Set(keys), before: new Set(), behind: new Set() };
}
