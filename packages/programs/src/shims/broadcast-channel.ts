/**
 * `BroadcastChannel`, which reaches the channels of the same name in all threads of one program.
 */
import { inspect } from 'node:util';
import { Context } from '../kernel/context.ts';
import { codedError } from '../kernel/errors.ts';
import { copyMessage, RECEIVE } from './message-port.ts';
import type { ProcessState, ThreadHost } from './thread-host.ts';

type Handler = (event: Event) => void;
type MessageEventClass = new (type: string, init: { readonly data: unknown }) => Event;

interface Receiver {
  readonly name: string;
  readonly host: ThreadHost;
  readonly waiting: unknown[];
  readonly dispatch: (data: unknown) => void;
  /** Schedules the dispatch of one more message on the receiver's thread. */
  readonly wake: () => void;
}

/** The open channels of each running program, in the order of their creation. */
const programs = new WeakMap<ProcessState, Set<Receiver>>();

const missing = (name: string): Error =>
  codedError(TypeError, 'ERR_MISSING_ARGS', `The "${name}" argument must be specified`);

/** `eventClass` is called only when needed, since getting `MessageEvent` loads all of `fetch`. */
export function broadcastChannelOf(host: ThreadHost, eventClass: () => unknown): object {
  const open = programs.get(host.state) ?? new Set();
  programs.set(host.state, open);
  const own = (): Receiver[] => [...open].filter((one) => one.host === host);
  host.onEnd(() => {
    for (const one of own()) open.delete(one);
  });

  // As in Node, channels are served in turn, and each one's queue is drained before the next.
  let turns: Receiver[] = [];
  const dispatchNext = (): void => {
    const isDue = (one: Receiver): boolean => one.waiting.length > 0;
    turns = turns.filter(isDue);
    if (turns.length === 0) turns = own().filter(isDue);
    turns[0]?.dispatch(turns[0].waiting.shift());
  };
  const wake = (): void => void host.timers.setImmediate(dispatchNext);

  return class BroadcastChannel extends EventTarget {
    readonly #receiver: Receiver;
    readonly #handlers = new Map<string, unknown>();

    constructor(...args: [name?: string]) {
      if (args.length === 0) throw missing('name');
      super();
      const context = new Context('MESSAGEPORT', host);
      const dispatch = (data: unknown): void =>
        context.run(() => {
          this.dispatchEvent(new (eventClass() as MessageEventClass)('message', { data }));
        });
      this.#receiver = { name: `${args[0]}`, host, waiting: [], dispatch, wake };
      open.add(this.#receiver);
      this.ref();
    }

    get name(): string {
      return this.#receiver.name;
    }

    postMessage(...args: [message?: unknown]): void {
      if (args.length === 0) throw missing('message');
      if (!open.has(this.#receiver))
        throw new DOMException('BroadcastChannel is closed.', 'InvalidStateError');
      const message = copyMessage(args[0], null, host);
      host.lead.defer(() => {
        for (const other of open) {
          if (other === this.#receiver || other.name !== this.name) continue;
          other.waiting.push(copyMessage(message, null, other.host));
          other.wake();
        }
      });
    }

    close(): void {
      open.delete(this.#receiver);
      this.#receiver.waiting.length = 0;
      this.unref();
    }

    ref(): this {
      if (open.has(this.#receiver)) host.handles.add(this.#receiver);
      return this;
    }

    unref(): this {
      host.handles.delete(this.#receiver);
      return this;
    }

    get onmessage(): unknown {
      return this.#handlers.get('message') ?? null;
    }

    set onmessage(handler: unknown) {
      this.#setHandler('message', handler);
    }

    get onmessageerror(): unknown {
      return this.#handlers.get('messageerror') ?? null;
    }

    set onmessageerror(handler: unknown) {
      this.#setHandler('messageerror', handler);
    }

    /** Sets a handler such as `onmessage`. Replacing it keeps its position among the listeners. */
    #setHandler(type: string, handler: unknown): void {
      if (!this.#handlers.has(type)) {
        this.addEventListener(type, (event) => {
          const current = this.#handlers.get(type);
          return typeof current === 'function' ? (current as Handler).call(this, event) : undefined;
        });
      }
      this.#handlers.set(type, handler);
    }

    [RECEIVE](): { readonly message: unknown } | undefined {
      const { waiting } = this.#receiver;
      return waiting.length === 0 ? undefined : { message: waiting.shift() };
    }

    [inspect.custom](): string {
      return `BroadcastChannel ${inspect({ name: this.name, active: open.has(this.#receiver) })}`;
    }
  };
}
