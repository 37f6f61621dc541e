/**
 * `node:dgram` for one thread. The methods of a socket are Node's own, and act on a simulated
 * handle. Only the constructor is replaced, since Node's creates a real handle.
 */
import type realDgram from 'node:dgram';
import { addAbortListener, EventEmitter } from 'node:events';
import { BlockList } from 'node:net';
import {
  assertInteger,
  assertSignal,
  assertType,
  codedError,
  invalidType,
} from '../../kernel/errors.ts';
import { notSimulated } from '../../loader/refusal.ts';
import { realModule } from '../builtins.ts';
import type { ThreadHost } from '../thread-host.ts';
import { legacyClass } from './legacy-class.ts';
import { publish } from './network.ts';
import { type Lookup, UdpHandle } from './udp-handle.ts';

type Values = Record<PropertyKey, unknown>;
type Socket = realDgram.Socket & Values;
type Methods = Record<'bind' | 'ref', (...args: unknown[]) => unknown>;

/** Node's private symbols: `socket[state]` is a socket's state, and `handle[owner]` its socket. */
interface Keys {
  readonly state: symbol;
  readonly owner: symbol;
}

/**
 * Discovers the private symbols by calling Node's methods on a Proxy that records what they read.
 */
function keysOf(real: Methods): Keys {
  const keyReadBy = (read: (spy: object) => void): symbol => {
    let found: symbol | undefined;
    const get = (_: object, key: PropertyKey): object => {
      found ??= key as symbol;
      return { emit: () => {} };
    };
    read(new Proxy({}, { get }));
    return found!;
  };
  const state = keyReadBy((spy) => real.ref.call(spy));

  const handle: Values = {
    lookup: (_: string, done: () => void) => done(),
    bind() {},
    recvStart() {},
  };
  real.bind.call({ [state]: { handle, bindState: 0 }, emit() {} }, { exclusive: true });
  const onmessage = handle.onmessage as (...args: unknown[]) => void;
  return { state, owner: keyReadBy((spy) => onmessage(0, spy, [], {})) };
}

let keys: Keys | null = null;

// The options that Node keeps in the state of a socket.
const FLAGS = ['reuseAddr', 'reusePort', 'ipv6Only'];
const SIZES = ['recvBufferSize', 'sendBufferSize'];
const BLOCK_LISTS = ['receiveBlockList', 'sendBlockList'];

function assertOptions(options: Values): void {
  for (const name of SIZES)
    if (options[name]) assertInteger(`options.${name}`, options[name], 0, 2 ** 32 - 1);
  for (const name of BLOCK_LISTS) {
    if (options[name] && !(options[name] instanceof BlockList))
      throw invalidType(`options.${name}`, 'an net.BlockList', options[name]);
  }
  if (options.lookup !== undefined) assertType('lookup', options.lookup, 'function');
  if (options.type !== 'udp4' && options.type !== 'udp6') {
    const message = 'Bad socket type specified. Valid types are: udp4, udp6';
    throw codedError(TypeError, 'ERR_SOCKET_BAD_TYPE', message);
  }
  assertSignal('options.signal', options.signal);
}

export function dgramOf(host: ThreadHost): object {
  const real = (realModule('dgram').Socket as { prototype: Methods }).prototype;
  // Preload `cluster`, which Node's `bind` would otherwise load during a simulated run.
  realModule('cluster');
  keys ??= keysOf(real);
  const { state, owner } = keys;
  const handleOf = (socket: Socket): UdpHandle | null =>
    (socket[state] as { handle: UdpHandle | null }).handle;

  function init(socket: Socket, [given, listener]: unknown[]): void {
    Reflect.apply(EventEmitter, socket, []);
    const options = (
      typeof given === 'object' && given !== null ? given : { type: given }
    ) as Values;
    assertOptions(options);
    const { type, lookup = (host.builtin('dns') as Values).lookup, signal } = options;
    const handle = new UdpHandle(host, type === 'udp4' ? 4 : 6, lookup as Lookup);
    Object.assign(handle, { [owner]: socket });
    socket.type = type;
    if (typeof listener === 'function') socket.on('message', listener as () => void);

    const value: Values = { handle, receiving: false, bindState: 0, connectState: 0 };
    for (const name of [...FLAGS, ...SIZES, ...BLOCK_LISTS]) value[name] = options[name];
    Object.defineProperty(socket, state, { value });

    if (signal !== undefined) closeOnAbort(socket, signal as AbortSignal);
    publish({ host }, 'udp.socket', { socket });
  }

  function closeOnAbort(socket: Socket, signal: AbortSignal): void {
    const close = (): void => void (handleOf(socket) && socket.close());
    if (signal.aborted) close();
    else socket.once('close', addAbortListener(signal, close)[Symbol.dispose]);
  }

  function bind(this: Socket, ...args: unknown[]): unknown {
    const [first, second] = args;
    const isOptions = typeof first === 'object' && first !== null;
    const address = typeof second === 'function' ? '' : second;
    const options = (isOptions ? first : { port: first, address }) as Values;
    if (typeof options.recvStart === 'function' || Number(options.fd) > 0)
      throw notSimulated('binds to a handle or a file descriptor', 'Bind to a port instead.');

    // Node's `send` and `connect` bind a socket with these arguments.
    const isImplicit = second === null && options.port === 0 && options.exclusive === true;
    const handle = handleOf(this);
    if (isImplicit && handle !== null) handle.isListener = false;
    // Set `exclusive`, or Node would bind a real socket if the simulator ran in a cluster worker.
    const exclusive = { port: options.port, address: options.address, exclusive: true };
    return real.bind.call(this, exclusive, args.at(-1));
  }

  const Socket = legacyClass<Socket>('Socket', {
    base: EventEmitter,
    methods: [real, { bind }],
    init,
  });
  return { Socket, createSocket: (type: unknown, listener: unknown) => new Socket(type, listener) };
}
