/** `MessageChannel`, within a thread and between the threads of one program. */
import { EventEmitter } from 'node:events';
import { types } from 'node:util';
import { notSimulated } from '../loader/refusal.ts';
import { FileHandle } from './fs/file-handle.ts';
import { isEnv } from './process.ts';
import { runningThread, type ThreadHost } from './thread-host.ts';

type Listener = (event: object) => void;
export type Transfer = readonly unknown[] | { readonly transfer?: readonly unknown[] };

/** Marks the place of a transferred port while a message is copied. */
const PORT = '\0port';

/** The method behind `receiveMessageOnPort`. */
export const RECEIVE: unique symbol = Symbol('receive');

const { structuredClone: realClone } = globalThis;

/** `structuredClone` for programs. */
export function clone(...args: Parameters<typeof structuredClone>): unknown {
  try {
    return realClone(...args);
  } catch (error) {
    if ((error as Error | null)?.name !== 'DataCloneError') throw error;
    const plain = replaced(args[0], (value) => (isEnv(value) ? { ...value } : undefined));
    return realClone(plain, args[1]);
  }
}

const sharedBuffers = new WeakSet<object>();

/** Whether a SharedArrayBuffer has been in a message, so that another thread may have it. */
export function isShared(buffer: object): boolean {
  return sharedBuffers.has(buffer);
}

function noteShared(value: unknown, seen = new Set<unknown>()): void {
  if (typeof value !== 'object' || value === null || seen.has(value)) return;
  if (value instanceof MessagePort) return;
  seen.add(value);
  const hasBuffer =
    ArrayBuffer.isView(value) || Reflect.get(value, Symbol.toStringTag) === 'WebAssembly.Memory';
  const buffer = hasBuffer ? (value as ArrayBufferView).buffer : value;
  if (types.isSharedArrayBuffer(buffer)) sharedBuffers.add(buffer);
  if (hasBuffer) return;
  const isCollection = types.isMap(value) || types.isSet(value);
  for (const one of isCollection ? value : Object.values(value)) noteShared(one, seen);
}

/** Copies a message. Ports in `transfer` are moved to `receiver`. */
export function copyMessage(
  message: unknown,
  transfer: Transfer | null | undefined,
  receiver: ThreadHost,
): unknown {
  const copy = copyWithPorts(message, transfer, receiver);
  noteShared([message, copy]);
  return copy;
}

function copyWithPorts(
  message: unknown,
  transfer: Transfer | null | undefined,
  receiver: ThreadHost,
): unknown {
  const list = Array.isArray(transfer)
    ? transfer
    : ((transfer as { transfer?: [] })?.transfer ?? []);
  if (list.some((one) => one instanceof FileHandle)) {
    throw notSimulated('transfers a FileHandle', 'Send its fd instead.');
  }
  const ports = list.filter((one) => one instanceof MessagePort);
  const options = {
    transfer: list.filter((one) => !(one instanceof MessagePort)) as ArrayBuffer[],
  };
  if (ports.length === 0) return clone(message, options);

  for (const port of ports) port.moveTo(receiver);
  const marked = replaced(message, (value) =>
    value instanceof MessagePort ? { [PORT]: ports.indexOf(value) } : undefined,
  );
  return replaced(clone(marked, options), (value) =>
    PORT in value ? ports[value[PORT] as number] : undefined,
  );
}

/** Copies arrays and plain objects, with the objects for which `replace` returns another. */
function replaced(
  value: unknown,
  replace: (value: object) => unknown,
  copies = new Map<object, object>(),
): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const other = copies.get(value) ?? replace(value);
  if (other !== undefined) return other;
  if (types.isProxy(value)) return value;
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return value;

  const copy = Array.isArray(value) ? [] : {};
  copies.set(value, copy);
  const entries = Object.entries(value).map(([key, one]) => [key, replaced(one, replace, copies)]);
  return Object.assign(copy, Object.fromEntries(entries));
}

/** One end of a channel. Messages wait until it has a listener. */
export class MessagePort extends EventEmitter {
  #host: ThreadHost;
  #other: MessagePort | null = null;
  readonly #waiting: unknown[] = [];
  #hasRef = false;
  #isClosed = false;
  #onmessage: Listener | null = null;
  /** Never called, since every message that can be sent can be read. */
  declare onmessageerror: Listener | null;
  readonly #wrappers = new Map<Listener, (data: unknown) => void>();

  constructor(host: ThreadHost, other: MessagePort | null = null) {
    super();
    this.#host = host;
    if (other !== null) [this.#other, other.#other] = [other, this];

    this.on('newListener', (event) => {
      if (event !== 'message' || this.listenerCount(event) > 0) return;
      this.ref();
      this.start();
    });
    this.on('removeListener', (event) => {
      if (event === 'message' && this.listenerCount(event) === 0) this.unref();
    });
  }

  moveTo(host: ThreadHost): void {
    this.removeAllListeners('message');
    this.#host = host;
    host.onEnd(() => this.close());
  }

  postMessage(message: unknown, transfer?: Transfer): void {
    const other = this.#other;
    const copy = copyMessage(message, transfer, (other ?? this).#host);
    if (other === null || !this.#host.isAlive) return;
    this.#host.lead.defer(() => {
      other.#waiting.push(copy);
      other.#wake();
    });
  }

  start(): void {
    for (const _ of this.#waiting) this.#wake();
  }

  #wake(): void {
    this.#host.timers.setImmediate(() => {
      const hasMessage = this.#waiting.length > 0 && this.listenerCount('message') > 0;
      if (hasMessage) this.emit('message', this.#waiting.shift());
    });
  }

  [RECEIVE](): { readonly message: unknown } | undefined {
    return this.#waiting.length === 0 ? undefined : { message: this.#waiting.shift() };
  }

  /** Closes both ends. Messages that were sent before still arrive. */
  close(onClose?: () => void): void {
    if (typeof onClose === 'function') this.once('close', onClose);
    if (this.#isClosed) return;
    const other = this.#other;
    this.#isClosed = true;
    this.#other = null;
    this.#host.timers.setImmediate(() => {
      this.unref();
      this.emit('close');
    });
    if (other !== null) this.#host.lead.defer(() => other.close());
  }

  ref(): void {
    this.#hasRef = !this.#isClosed;
    if (this.#hasRef) this.#host.handles.add(this);
  }

  unref(): void {
    this.#hasRef = false;
    this.#host.handles.delete(this);
  }

  hasRef(): boolean {
    return this.#hasRef;
  }

  // --- the interface of browsers

  addEventListener(type: string, listener: Listener, options?: { readonly once?: boolean }): void {
    const wrapper = (data: unknown): void =>
      listener.call(this, { type, data, target: this, ports: [] });
    this.#wrappers.set(listener, wrapper);
    if (options?.once === true) this.once(type, wrapper);
    else this.on(type, wrapper);
  }

  removeEventListener(type: string, listener: Listener): void {
    const wrapper = this.#wrappers.get(listener);
    if (wrapper !== undefined) this.off(type, wrapper);
  }

  dispatchEvent(event: Event & { readonly data?: unknown }): boolean {
    this.emit(event.type, event.data);
    return !event.defaultPrevented;
  }

  get onmessage(): Listener | null {
    return this.#onmessage;
  }

  set onmessage(listener: Listener | null) {
    if (this.#onmessage !== null) this.removeEventListener('message', this.#onmessage);
    this.#onmessage = typeof listener === 'function' ? listener : null;
    if (this.#onmessage !== null) this.addEventListener('message', this.#onmessage);
  }
}

MessagePort.prototype.onmessageerror = null;

export class MessageChannel {
  readonly port1: MessagePort = new MessagePort(runningThread()!);
  readonly port2: MessagePort = new MessagePort(runningThread()!, this.port1);
}
