/**
 * The steps of `socket.connect`: checking options, looking up the name, and trying its addresses.
 */
import type dns from 'node:dns';
import type { EventEmitter } from 'node:events';
import type fs from 'node:fs';
import { type BlockList, isIP } from 'node:net';
import process from 'node:process';
import { assertInteger, assertType, codedError, invalidType } from '../../kernel/errors.ts';
import type { ThreadHost } from '../thread-host.ts';
import {
  canBind,
  canonical,
  isAbstract,
  isIPv6,
  isLoopback,
  isWildcard,
  unixEndpoint,
} from './addresses.ts';
import { ADDRCONFIG } from './dns.ts';
import type { Handle } from './handle.ts';
import { type ErrorCode, portOf, systemError } from './net-errors.ts';
import { NETWORK, type Network } from './network.ts';
import type { TcpHandle } from './tcp-handle.ts';

type Found = (error: Error | null, found: string | dns.LookupAddress[], family?: number) => void;

export interface ConnectOptions {
  readonly host?: string;
  readonly port?: unknown;
  readonly path?: string;
  readonly family?: number | string;
  readonly hints?: number;
  readonly localAddress?: string;
  readonly localPort?: number;
  readonly autoSelectFamily?: boolean;
  readonly autoSelectFamilyAttemptTimeout?: number;
  readonly lookup?: (name: string, options: object, done: Found) => void;
  readonly blockList?: BlockList | undefined;
}

interface Connecting extends EventEmitter {
  readonly [NETWORK]: Network;
  readonly connecting: boolean;
  readonly blockList?: BlockList | undefined;
  readonly _handle: Handle | null;
  _host: string | null;
  autoSelectFamilyAttemptedAddresses?: string[];
  destroy(error: Error): void;
}

const FAMILIES: Readonly<Record<string, number>> = { IPv4: 4, IPv6: 6 };
export const MIN_ATTEMPT_MS = 10;

const invalidAddress = (address: unknown): Error =>
  codedError(TypeError, 'ERR_INVALID_IP_ADDRESS', `Invalid IP address: ${address}`);

export function connect(socket: Connecting, options: ConnectOptions, done: () => void): void {
  const dialer = new Dialer(socket, options, done);
  if (options.path) dialer.toPath(options.path);
  else dialer.toHost(options.host || 'localhost');
}

/** Alternates between the families, beginning with that of the first address. */
function interleaved(found: readonly dns.LookupAddress[]): string[] {
  const all = [...new Set(found.map(({ address }) => address))];
  const first = all.filter((address) => isIP(address) === isIP(all[0]!));
  const second = all.filter((address) => !first.includes(address));
  return all.flatMap((_, at) => [first[at], second[at]]).filter((one) => one !== undefined);
}

class Dialer {
  readonly #socket: Connecting;
  readonly #handle: TcpHandle;
  readonly #host: ThreadHost;
  readonly #options: ConnectOptions;
  readonly #done: () => void;
  #port = 0;

  constructor(socket: Connecting, options: ConnectOptions, done: () => void) {
    this.#socket = socket;
    this.#handle = socket._handle as TcpHandle;
    this.#host = socket[NETWORK].host;
    this.#options = options;
    this.#done = done;
  }

  /** The socket may have been destroyed, and may even be connecting again. */
  get #isWanted(): boolean {
    return this.#socket.connecting && !this.#handle.isClosed;
  }

  #finish(error: Error | null): void {
    if (!this.#isWanted) return;
    if (error === null) this.#done();
    else this.#socket.destroy(error);
  }

  toPath(path: string): void {
    assertType('options.path', path, 'string');
    const host = this.#host;
    const finish = (code: ErrorCode | null): void =>
      this.#finish(code && systemError(code, 'connect', { address: path }));
    if (!isAbstract(path) && !(host.builtin('fs') as typeof fs).existsSync(path)) {
      host.timers.setImmediate(() => finish('ENOENT'));
      return;
    }

    const { address } = unixEndpoint(host, path);
    const route = { source: { address: '', port: 0 }, destination: address };
    this.#handle.adopt(host.tcp.dial(host.resolve(host.address)!.id, 0, route), false);
    this.#handle.open(finish);
  }

  toHost(name: string): void {
    const { port, localAddress, localPort, autoSelectFamily } = this.#options;
    const { autoSelectFamilyAttemptTimeout: timeout } = this.#options;
    if (localAddress && isIP(localAddress) === 0) throw invalidAddress(localAddress);
    if (localPort) assertType('options.localPort', localPort, 'number');
    if (port !== undefined && typeof port !== 'number' && typeof port !== 'string') {
      throw invalidType('options.port', 'one of type number or string', port);
    }
    this.#port = portOf('Port', port ?? 0);
    if (autoSelectFamily != null) {
      assertType('options.autoSelectFamily', autoSelectFamily, 'boolean');
    }
    if (timeout != null) {
      assertInteger('options.autoSelectFamilyAttemptTimeout', timeout, 1, 2 ** 31 - 1);
    }

    if (isIP(name) === 0) this.#lookUp(name);
    else process.nextTick(() => this.#tryEach([name]));
  }

  #lookUp(name: string): void {
    const socket = this.#socket;
    const { lookup, localAddress, hints, autoSelectFamily, family: asked } = this.#options;
    if (lookup != null) assertType('options.lookup', lookup, 'function');
    const family = FAMILIES[asked!] ?? asked;
    const isAny = family !== 4 && family !== 6;
    const all = isAny && !localAddress && (autoSelectFamily ?? socket[NETWORK].autoSelectFamily);
    const options = { family, hints: hints || (isAny ? ADDRCONFIG : 0), ...(all && { all }) };

    socket._host = name;
    const ask = lookup ?? (this.#host.builtin('dns') as Required<ConnectOptions>).lookup;
    ask(name, options, (error, answer, kind) => {
      if (!this.#isWanted) return;
      const one = { address: answer, family: kind } as dns.LookupAddress;
      const found = all && !error ? Array.from(answer as dns.LookupAddress[]) : [one];
      for (const { address, family } of found) socket.emit('lookup', error, address, family, name);

      const valid = found.filter((each) => this.#faultOf(each) === null);
      if (!error && valid.length > 0) this.#tryEach(interleaved(valid));
      else process.nextTick(() => this.#finish(error || this.#faultOf(found[0] ?? one)));
    });
  }

  #faultOf({ address, family }: dns.LookupAddress): Error | null {
    if (typeof address !== 'string' || isIP(address) === 0) return invalidAddress(address);
    if (family === 4 || family === 6) return null;
    const { host, port } = this.#options;
    const message = `Invalid address family: ${family} ${host}:${port}`;
    const error = codedError(RangeError, 'ERR_INVALID_ADDRESS_FAMILY', message);
    return Object.assign(error, { host, port });
  }

  #tryEach(addresses: readonly string[], errors: readonly Error[] = []): void {
    if (!this.#isWanted) return;
    const socket = this.#socket;
    const address = addresses[errors.length];
    if (address === undefined) {
      const { code } = errors[0] as NodeJS.ErrnoException;
      this.#finish(
        errors.length === 1 ? errors[0]! : Object.assign(new AggregateError(errors), { code }),
      );
      return;
    }

    if (addresses.length > 1) {
      if (errors.length === 0) socket.autoSelectFamilyAttemptedAddresses = [];
      socket.autoSelectFamilyAttemptedAddresses!.push(`${address}:${this.#port}`);
    }
    this.#attempt(address, errors.length === addresses.length - 1, (error) => {
      if (error === null) this.#finish(null);
      else this.#tryEach(addresses, [...errors, error]);
    });
  }

  #attempt(address: string, isLast: boolean, done: (error: Error | null) => void): void {
    const socket = this.#socket;
    const port = this.#port;
    const tell = (event: string, ...more: unknown[]): boolean =>
      socket.emit(event, address, port, isIP(address), ...more);
    tell('connectionAttempt');
    if (!this.#isWanted) return;
    const refusal = this.#dial(address);
    if (refusal !== null) {
      done(refusal);
      return;
    }

    let isOverdue = false;
    const giveUp = (): void => {
      isOverdue = true;
      if (this.#isWanted) tell('connectionAttemptTimeout');
      this.#handle.timeOut();
    };
    const ms = this.#options.autoSelectFamilyAttemptTimeout ?? socket[NETWORK].attemptTimeout;
    const timer = isLast ? null : this.#host.timers.set(giveUp, Math.max(ms, MIN_ATTEMPT_MS));
    timer?.unref();
    this.#handle.open((code) => {
      timer?.close();
      const error = code && systemError(code, 'connect', { address, port });
      if (error !== null && !isOverdue) tell('connectionAttemptFailed', error);
      done(error);
    });
  }

  /** Gives the handle a connection, or returns why the machine refuses one. */
  #dial(given: string): Error | null {
    const host = this.#host;
    const { localAddress, localPort = 0 } = this.#options;
    const isOfIPv6 = isIPv6(given);
    if (this.#socket.blockList?.check(given, isOfIPv6 ? 'ipv6' : 'ipv4')) {
      return codedError(Error, 'ERR_IP_BLOCKED', `IP(${given}) is blocked by net.BlockList`);
    }

    const wanted = canonical(given);
    const loopback = isIPv6(wanted) ? '::1' : '127.0.0.1';
    const destination = isWildcard(wanted) ? loopback : wanted;
    const isLocal = isLoopback(destination);
    const place = { address: localAddress || (isOfIPv6 ? '::' : '0.0.0.0'), port: localPort };
    const bound = canonical(place.address);
    if (isIPv6(place.address) !== isOfIPv6) return systemError('EINVAL', 'bind', place);
    if (!canBind(host, bound)) return systemError('EADDRNOTAVAIL', 'bind', place);

    const fail = (code: ErrorCode): Error =>
      systemError(code, 'connect', { address: given, port: this.#port });
    if (localPort && !host.tcp.isFree({ address: bound, port: localPort })) {
      return systemError('EADDRINUSE', 'bind', place);
    }
    if (isIPv6(destination) && !isLocal) return fail('ENETUNREACH');
    if (isLoopback(bound) && !isLocal && destination !== host.address) return fail('EINVAL');

    const own = isLocal ? loopback : host.address;
    const source = {
      address: isWildcard(bound) ? own : bound,
      port: localPort || host.tcp.freePort(),
    };
    const peer = host.resolve(isLocal ? host.address : destination)?.id ?? 0;
    this.#handle.adopt(host.tcp.dial(peer, this.#port, { source, destination }), isOfIPv6);
    return null;
  }
}
