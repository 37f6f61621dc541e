import { EventEmitter } from 'node:events';
import type { Connection } from '../../kernel/tcp.ts';
import { callbackOf, type NetHost, systemError, type Target, targetOf } from './net-host.ts';
import { SimulatedSocket, type SocketOptions } from './socket.ts';

/** A listening port with the interface of `node:net`. */
export class SimulatedServer extends EventEmitter {
  readonly #host: NetHost;
  listening = false;
  maxConnections = Infinity;
  #port = 0;
  readonly #open = new Set<SimulatedSocket>();
  readonly #options: SocketOptions & Target;

  constructor(host: NetHost, args: readonly unknown[]) {
    super();
    this.#host = host;
    this.#options = typeof args[0] === 'object' ? (args[0] as SocketOptions & Target) : {};
    const onConnection = callbackOf(args);
    if (onConnection !== undefined) this.on('connection', onConnection);
  }

  listen(...args: unknown[]): this {
    const { port = 0 } = targetOf(args);
    const onListening = callbackOf(args);
    if (onListening !== undefined) this.once('listening', onListening);
    this.#port = Number(port) || this.#host.tcp.freePort();
    const isFree = this.#host.tcp.listen(this.#port, (connection) => this.#accept(connection));
    this.listening = isFree;
    this.ref();
    this.#host.timers.setImmediate(() => {
      if (isFree) this.emit('listening');
      else {
        const where = `${this.#host.address}:${this.#port}`;
        this.emit('error', systemError('EADDRINUSE', 'listen', where));
      }
    });
    return this;
  }

  /** Makes a protocol server of Node's, such as for HTTP/2, use this port instead of a real one. */
  serve<T extends EventEmitter>(server: T, connected = 'connection'): T {
    for (const event of ['listening', connected, 'close', 'error', 'drop']) {
      this.on(event, (...args: unknown[]) => server.emit(event, ...args));
    }

    const returning =
      (call: (...args: never[]) => unknown) =>
      (...args: unknown[]): T => {
        Reflect.apply(call, this, args);
        return server;
      };
    const { listen, close, getConnections, ref, unref } = this;
    for (const call of [listen, close, getConnections, ref, unref]) {
      Object.defineProperty(server, call.name, { value: returning(call), configurable: true });
    }

    const listening = { get: () => this.listening, configurable: true };
    return Object.defineProperties(server, {
      listening,
      address: { value: () => this.address(), configurable: true },
    });
  }

  #accept(connection: Connection): void {
    if (this.#open.size >= this.maxConnections) {
      connection.reset();
      this.emit('drop');
      return;
    }
    const peer = this.#host.resolve(`#${connection.peer}`)?.address ?? '';
    const { allowHalfOpen = false, keepAlive = false, keepAliveInitialDelay } = this.#options;
    const socket = new SimulatedSocket(this.#host, { allowHalfOpen, connection, peer });
    if (keepAlive) socket.setKeepAlive(true, keepAliveInitialDelay);
    this.#open.add(socket);
    socket.once('close', () => {
      this.#open.delete(socket);
      this.#emitCloseIfDrained();
    });
    this.emit('connection', socket);
  }

  address() {
    return this.listening
      ? { address: this.#host.address, port: this.#port, family: 'IPv4' }
      : null;
  }

  getConnections(done: (error: null, count: number) => void): this {
    done(null, this.#open.size);
    return this;
  }

  /** Accepts no new connections; `close` is emitted when the existing ones have ended. */
  close(onClose?: (error?: Error) => void): this {
    if (!this.listening) {
      const error = Object.assign(new Error('Server is not running.'), {
        code: 'ERR_SERVER_NOT_RUNNING',
      });
      if (onClose !== undefined) this.#host.timers.setImmediate(() => onClose(error));
      return this;
    }
    if (onClose !== undefined) this.once('close', onClose);
    this.listening = false;
    this.unref();
    this.#host.tcp.unlisten(this.#port);
    this.#emitCloseIfDrained();
    return this;
  }

  #emitCloseIfDrained(): void {
    if (this.listening || this.#open.size > 0) return;
    this.#host.timers.setImmediate(() => this.emit('close'));
  }

  ref(): this {
    if (this.listening) this.#host.handles.add(this);
    return this;
  }
  unref(): this {
    this.#host.handles.delete(this);
    return this;
  }
}
