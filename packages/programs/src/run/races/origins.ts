/**
 * Follows a request through promises, timers and connections, to tell for whom a program sends a
 * statement, and from which line. Nothing of it is visible to the programs.
 */
import { createHook, executionAsyncResource } from 'node:async_hooks';
import { userLines } from '../../loader/stack-traces.ts';

export interface Origin {
  /** Tells the first of the two requests from the second. */
  readonly request: 0 | 1;
  /** Holds the user's part of the stack, from the inside out. */
  readonly lines: readonly string[];
}

/** A worker belongs to neither request, but its statements have source lines too. */
type Source = Origin | { readonly request: null; readonly lines: Origin['lines'] };
const WORKER: Source = { request: null, lines: [] };

/** These run for whoever created them. A socket's callback runs for whoever sent the bytes. */
const CONTINUATIONS = new Set(['PROMISE', 'TickObject', 'Microtask', 'Timeout', 'Immediate']);

const MAX_LINES = 4;

function withCurrentLines(origin: Source): Source {
  const lines = userLines(MAX_LINES);
  // Within a library, the stack may have only the outer callers, which await the result.
  const isLessPrecise = lines.length === 0 || origin.lines.indexOf(lines[0]!) > 0;
  return isLessPrecise ? origin : { ...origin, lines };
}

/** Returns the given object from its constructor, so that a subclass adds its fields to that. */
class Existing {
  constructor(target: object) {
    // biome-ignore lint/correctness/noConstructorReturn: This is the purpose of the class.
    return target;
  }
}

/**
 * Keeps the source of a promise or a timer in private fields, which programs cannot see. A WeakMap
 * with an entry for each promise is slow to fill and to collect.
 */
class Continuation extends Existing {
  #owner: Origins | undefined;
  #source: Source | undefined;

  static mark(resource: object, owner: Origins, source: Source): void {
    const marked = #owner in resource ? resource : new Continuation(resource);
    marked.#owner = owner;
    marked.#source = source;
  }

  /** The marks of earlier trials do not count. */
  static source(resource: object, owner: Origins): Source | undefined {
    return #owner in resource && resource.#owner === owner ? resource.#source : undefined;
  }
}

export class Origins {
  /** Reading a stack for each promise is slow, so only the trial of a finding does. */
  readonly #wantsLines: boolean;
  readonly #event: () => number;
  readonly #others = new WeakMap<object, Source>();
  #input: { readonly event: number; readonly origin: Origin | null } | null = null;
  /** Holds the other resources created since that input. Prisma runs each query in one. */
  #recent = new WeakSet<object>();
  #forced: Origin | null = null;
  readonly #hook = createHook({
    init: (_id, type, _trigger, resource) => {
      if (CONTINUATIONS.has(type)) Continuation.mark(resource, this, this.source());
      else {
        this.#others.set(resource, this.source());
        this.#recent.add(resource);
      }
    },
  }).enable();

  /** `event` returns the number of the current event. */
  constructor(event: () => number, wantsLines: boolean) {
    this.#event = event;
    this.#wantsLines = wantsLines;
  }

  stop(): void {
    this.#hook.disable();
  }

  /** Returns null if the running code belongs to neither request. */
  current(): Origin | null {
    const source = this.source();
    return source.request === null ? null : source;
  }

  source(): Source {
    const source = this.#forced ?? this.#inherited() ?? WORKER;
    return this.#wantsLines ? withCurrentLines(source) : source;
  }

  #inherited(): Source | null {
    const resource = executionAsyncResource();
    const origin = Continuation.source(resource, this);
    if (origin !== undefined) return origin;
    if (this.#input?.event === this.#event() && !this.#recent.has(resource))
      return this.#input.origin;
    return this.#others.get(resource) ?? null;
  }

  /** A program reads bytes that were sent for this origin. */
  onInput(origin: Origin | null): void {
    this.#input = { event: this.#event(), origin };
    this.#recent = new WeakSet();
  }

  within<T>(request: Origin['request'], run: () => T): T {
    this.#forced = { request, lines: [] };
    try {
      return run();
    } finally {
      this.#forced = null;
    }
  }
}
