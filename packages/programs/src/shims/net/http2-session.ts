/**
 * Adapts Node's HTTP/2 sessions and streams to the machine's sockets, clock and files. Node does
 * not export their classes, so they are taken from a first session, and changed only for programs.
 */
import type { EventEmitter } from 'node:events';
import realHttp2 from 'node:http2';
import { Duplex } from 'node:stream';
import { outside } from '../../kernel/context.ts';
import { assertType } from '../../kernel/errors.ts';
import type { Timer } from '../../kernel/timers.ts';
import { type Method, replaceInPrograms } from '../realm/methods.ts';
import type { ThreadHost } from '../thread-host.ts';
import { httpDate } from './http-date.ts';
import { respondWithFile } from './http2-files.ts';
import { timeoutOf } from './socket.ts';

type Values = Record<PropertyKey, unknown>;
type Real = Parameters<Method<unknown>>[3];

interface Timed extends EventEmitter {
  readonly destroyed: boolean;
  _onTimeout(): void;
}

/** Node's class that puts a native handle around a stream. */
let Wrapper: (new (stream: Duplex) => Duplex) | null = null;
let hasServerStreams = false;
const wrappers = new WeakMap<Duplex, Duplex>();

const FORWARDED = `address alpnProtocol authorizationError authorized bytesRead bytesWritten
  encrypted getCertificate getCipher getPeerCertificate getPeerX509Certificate getProtocol
  isSessionReused localAddress localFamily localPort ref remoteAddress remoteFamily remotePort
  server servername setKeepAlive unref`.split(/\s+/);

/** Node refreshes whatever timer it finds under its symbol. */
const setTimeout: Method<Timed> = ({ timers }, self, [ms, onTimeout]) => {
  const key = Object.getOwnPropertySymbols(self).find((one) => one.description === 'timeout')!;
  const fields = self as unknown as Record<PropertyKey, Timer | number | null>;
  (fields[key] as Timer | null)?.close();
  if (self.destroyed) return self;
  const duration = timeoutOf(ms);
  fields.timeout = ms as number;
  fields[key] = duration === 0 ? null : timers.set(() => self._onTimeout(), duration).unref();

  if (onTimeout === undefined) return self;
  assertType('callback', onTimeout, 'function');
  return self[duration === 0 ? 'off' : 'once']('timeout', onTimeout as () => void);
};

/** Replaces the duration that a callback gets as its argument number `at`. */
function timed(host: ThreadHost, callback: unknown, at: number): unknown {
  if (typeof callback !== 'function') return callback;
  const start = host.micros();
  return (...args: unknown[]) =>
    callback(...(args[0] ? args : args.with(at, (host.micros() - start) / 1000)));
}

const ping: Method<unknown> = (host, _, args, real) => {
  const [payload, callback] = typeof args[0] === 'function' ? [undefined, args[0]] : args;
  // By default Node sends the real time.
  const now = Buffer.from(BigUint64Array.of(BigInt(Math.floor(host.micros())) * 1000n).buffer);
  return real(payload || now, timed(host, callback, 1));
};

const respond: Method<unknown> = (host, _, [headers = {}, options], real) => {
  const { sendDate } = (options ?? {}) as Values;
  if (typeof headers !== 'object' || !(sendDate ?? true)) return real(headers, options);
  if (!Array.isArray(headers)) {
    return real({ ...headers, date: (headers as Values | null)?.date ?? httpDate(host) }, options);
  }
  const hasDate = headers.some((one, at) => at % 2 === 0 && /^date$/i.test(one));
  return real(hasDate ? headers : [...headers, 'date', httpDate(host)], options);
};

function adaptClasses(): new (stream: Duplex) => Duplex {
  const ignore = (): void => {};
  const createConnection = (): Duplex => new Duplex({ read: ignore, write: ignore });
  const session = realHttp2.connect('http://localhost', { createConnection }).on('error', ignore);
  const stream = session.request().on('error', ignore);
  const { constructor: found } = Object.getPrototypeOf(session.socket) as Values;
  session.destroy();

  replaceInPrograms(session, 'setTimeout', setTimeout);
  replaceInPrograms(stream, 'setTimeout', setTimeout);
  replaceInPrograms(session, 'ping', ping);
  replaceInPrograms(session, 'settings', (host, _, [settings, callback], real) =>
    real(settings, timed(host, callback, 2)),
  );
  return found as new (
    stream: Duplex,
  ) => Duplex;
}

export function wrapperClass(): new (stream: Duplex) => Duplex {
  Wrapper ??= outside(adaptClasses);
  return Wrapper;
}

function adaptServerStreams(stream: object): void {
  if (hasServerStreams) return;
  hasServerStreams = true;
  // Node also keeps `respond` under a symbol, for a stream that is written to first.
  const prototype = Object.getPrototypeOf(stream) as Values;
  const aliases = Reflect.ownKeys(prototype).filter(
    (key) => Object.getOwnPropertyDescriptor(prototype, key)!.value === prototype.respond,
  );
  replaceInPrograms(stream, 'respond', respond);
  for (const key of aliases) prototype[key] = prototype.respond;
  replaceInPrograms(stream, 'respondWithFile', respondWithFile('path'));
  replaceInPrograms(stream, 'respondWithFD', respondWithFile('fd'));
}

/** Call before a server's session has any other listener. */
export function adaptServerSession<T extends EventEmitter>(session: T): T {
  return hasServerStreams ? session : session.prependOnceListener('stream', adaptServerStreams);
}

/** Returns what a session needs instead of `socket`: a native handle, and the same addresses. */
export function sessionSocket(socket: Duplex): Duplex {
  const known = wrappers.get(socket);
  if (known !== undefined) return known;
  const wrapper = new (wrapperClass())(socket);
  wrappers.set(socket, wrapper);

  // Node's wrapper completes a write a turn late. A session that is destroyed before then would not
  // send its last frames, as it does on a real socket.
  const inside = wrapper as Duplex & { _handle: object | null; finishWrite?: Real };
  socket.on('data', () => {
    if (socket.writableLength === 0 && inside._handle) inside.finishWrite?.(inside._handle, 0);
  });

  const fields = socket as unknown as Values;
  for (const name of FORWARDED.filter((one) => one in socket)) {
    Object.defineProperty(wrapper, name, {
      get: () => (typeof fields[name] === 'function' ? fields[name].bind(socket) : fields[name]),
      set: (value) => Reflect.set(socket, name, value),
      configurable: true,
    });
  }

  if (!fields.connecting && !fields.secureConnecting) return wrapper;
  socket.once(fields.encrypted ? 'secureConnect' : 'connect', () =>
    Object.assign(wrapper, { connecting: false }).emit('connect'),
  );
  return Object.assign(wrapper, { connecting: true });
}
