/** `node:dns` for one thread: `localhost` and the names of the machines, with A records only. */
import { isIP } from 'node:net';
import process from 'node:process';
import { promisify } from 'node:util';
import {
  assertInteger,
  assertType,
  codedError,
  invalidType,
  invalidValue,
} from '../../kernel/errors.ts';
import { lookUp } from '../../kernel/resolver.ts';
import { notSimulated } from '../../loader/refusal.ts';
import type { ThreadHost } from '../thread-host.ts';
import { canonical, isLoopback } from './addresses.ts';
import { portOf } from './net-errors.ts';

type Done = (error: Error | null, ...found: unknown[]) => void;
/** Checks its arguments at once, and answers later. */
type Question = (args: unknown[], done: Done) => void;

interface LookupOptions {
  readonly all?: boolean;
  readonly family?: number | string;
  readonly hints?: number;
  readonly order?: string;
  readonly verbatim?: boolean;
}

// The flags of getaddrinfo in Linux.
export const ADDRCONFIG = 32;
const ALL = 16;
const V4MAPPED = 8;

const SERVER = '10.0.0.0';
const TTL = 60;
const FAMILIES: Readonly<Record<string, number>> = { 0: 0, 4: 4, 6: 6, IPv4: 4, IPv6: 6 };
const ORDERS = ['verbatim', 'ipv4first', 'ipv6first'];
const ERRNOS: Readonly<Record<string, number>> = { ENOTFOUND: -3008, EAI_AGAIN: -3001 };
const RECORDS = 'A Aaaa Any Caa Cname Mx Naptr Ns Ptr Soa Srv Tlsa Txt'.split(' ');
const SUFFIXES: Readonly<Record<string, string>> = { A: '4', Aaaa: '6' };

function dnsError(code: string, syscall: string, hostname: string): Error {
  const errno = syscall.endsWith('info') ? ERRNOS[code] : undefined;
  const error = new Error(`${syscall} ${code} ${hostname}`);
  return Object.assign(error, { errno, code, syscall, hostname });
}

function assertOrder(name: string, order: unknown): void {
  if (ORDERS.includes(order as string)) return;
  throw invalidValue(name, order, `must be one of: '${ORDERS.join("', '")}'`);
}

function lookupOptionsOf(given: unknown): LookupOptions {
  if (given != null && typeof given !== 'object' && typeof given !== 'number') {
    throw invalidType('options', 'of type object or integer', given);
  }
  const options: LookupOptions = typeof given === 'number' ? { family: given } : (given ?? {});
  const { hints, family, order } = options;
  if (hints != null) assertType('options.hints', hints, 'number');
  if ((hints! & ~(ADDRCONFIG | ALL | V4MAPPED)) !== 0) throw invalidValue('hints', hints);
  if (family != null && !Object.hasOwn(FAMILIES, family)) {
    const name = typeof given === 'number' ? 'family' : 'options.family';
    throw invalidValue(name, family, 'must be one of: 0, 4, 6');
  }
  for (const name of ['all', 'verbatim'] as const) {
    if (options[name] != null) assertType(`options.${name}`, options[name], 'boolean');
  }
  if (order != null) assertOrder('options.order', order);
  return options;
}

/** Gets an address, or the code of the failure. */
type Found = (found: string | { address: string }) => void;

function findNow(host: ThreadHost, name: string, done: Found): void {
  const plain = name.toLowerCase().replace(/\.$/, '');
  if (plain === 'localhost') done({ address: '127.0.0.1' });
  else lookUp(host, plain, done);
}

/** Calls back in a later turn. */
function find(host: ThreadHost, name: string, done: Found): void {
  host.timers.setImmediate(() => findNow(host, name, done));
}

/**
 * Returns a `find` for the C library's lookups, of which libuv runs as many at a time as half of its
 * threads. The others wait, also for those that nobody wants any more.
 */
function findInSlots(host: ThreadHost): (name: string, done: Found) => void {
  const waiting: (() => void)[] = [];
  let running = 0;
  return (name, done) => {
    const begin = (): void =>
      findNow(host, name, (found) => {
        const next = waiting.shift();
        if (next === undefined) running -= 1;
        else host.timers.setImmediate(next);
        done(found);
      });
    host.timers.setImmediate(() => {
      if (running >= Math.ceil((Number(host.env.UV_THREADPOOL_SIZE) || 4) / 2)) waiting.push(begin);
      else {
        running += 1;
        begin();
      }
    });
  };
}

function nameOf(host: ThreadHost, address: string): string | undefined {
  const plain = canonical(address);
  return isLoopback(plain) ? 'localhost' : host.resolve(plain)?.name;
}

/** The questions that go through the C library. */
function systemQuestions(host: ThreadHost, defaultOrder: () => string): Record<string, Question> {
  const getAddressInfo = findInSlots(host);
  const lookup: Question = ([given, options], done) => {
    if (given) assertType('hostname', given, 'string');
    const name = (given || '') as string;
    if (name.includes('\0'))
      throw invalidValue('hostname', name, 'must be a string without null bytes');
    const { all, family: asked, hints = 0, order = defaultOrder() } = lookupOptionsOf(options);
    const family = FAMILIES[asked ?? 0];
    const answer = (addresses: readonly string[]): void => {
      const found = addresses.map((address) => ({ address, family: isIP(address) }));
      if (all) done(null, found);
      else done(null, found[0]!.address, found[0]!.family);
    };
    if (name === '') throw invalidValue('hostname', given, 'must be a non-empty string');
    if (isIP(name) !== 0) {
      process.nextTick(answer, [name]);
      return;
    }

    getAddressInfo(name, (found) => {
      if (typeof found === 'string') return done(dnsError(found, 'getaddrinfo', name));
      const { address } = found;
      const mapped = family === 6 && hints & V4MAPPED ? [`::ffff:${address}`] : [];
      const ipv6 = isLoopback(address) ? ['::1'] : mapped;
      // The loopback address does not count as a configured IPv6 address.
      if (family === 4 || (family === 0 && hints & ADDRCONFIG)) answer([address]);
      else if (family === 0)
        answer(order === 'ipv6first' ? [...ipv6, address] : [address, ...ipv6]);
      else if (ipv6.length > 0) answer(ipv6);
      else done(dnsError('ENOTFOUND', 'getaddrinfo', name));
    });
  };

  const lookupService: Question = ([given, port], done) => {
    const address = given as string;
    if (isIP(address) === 0) throw invalidValue('address', address);
    const service = String(portOf('Port', port));
    host.timers.setImmediate(() => {
      const name = nameOf(host, address);
      if (name === undefined) done(dnsError('ENOTFOUND', 'getnameinfo', address));
      else done(null, name, service);
    });
  };
  return { lookup, lookupService };
}

/** The state of a `Resolver`, which asks the DNS server itself. */
class Channel {
  servers = [SERVER];
  readonly #host: ThreadHost;
  readonly #cancels = new Set<() => void>();

  constructor(host: ThreadHost) {
    this.#host = host;
  }

  /** Returns `done`, to be called with the code of a failure or with the records. */
  #begin(syscall: string, name: string, done: Done): (result: string | unknown[]) => void {
    if (!this.servers.includes(SERVER)) {
      throw notSimulated('asks a DNS server of its own choice', 'Do not call setServers.');
    }
    const cancel = (): void => {
      this.#host.timers.setImmediate(() => done(dnsError('ECANCELLED', syscall, name)));
    };
    this.#cancels.add(cancel);
    return (result) => {
      if (!this.#cancels.delete(cancel)) return;
      if (typeof result === 'string') done(dnsError(result, syscall, name));
      else done(null, result);
    };
  }

  query(record: string, [given, options]: unknown[], done: Done): void {
    assertType('name', given, 'string');
    const finish = this.#begin(`query${record}`, given as string, done);
    find(this.#host, given as string, (found) => {
      // Only getaddrinfo knows EAI_AGAIN.
      if (typeof found === 'string') return finish(found === 'EAI_AGAIN' ? 'ESERVFAIL' : found);
      const { address } = found;
      if (record === 'Any') finish([{ address, ttl: TTL, type: 'A' }]);
      else if (record !== 'A') finish('ENODATA');
      else finish([(options as { ttl?: boolean })?.ttl ? { address, ttl: TTL } : address]);
    });
  }

  reverse([given]: unknown[], done: Done): void {
    assertType('name', given, 'string');
    const address = given as string;
    if (isIP(address) === 0) throw dnsError('EINVAL', 'getHostByAddr', address);
    const finish = this.#begin('getHostByAddr', address, done);
    const name = nameOf(this.#host, address);
    this.#host.timers.setImmediate(() => finish(name === undefined ? 'ENOTFOUND' : [name]));
  }

  cancel(): void {
    for (const cancel of this.#cancels) cancel();
    this.#cancels.clear();
  }

  setServers(servers: unknown): void {
    if (!Array.isArray(servers)) throw invalidType('servers', 'an instance of Array', servers);
    this.servers = servers.flatMap((server: string, at) => {
      assertType(`servers[${at}]`, server, 'string');
      const address = isIP(server) ? server : server.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
      if (isIP(address) !== 0) return /^\[.*\]$|:53$/.test(server) ? address : server;
      throw codedError(TypeError, 'ERR_INVALID_IP_ADDRESS', `Invalid IP address: ${server}`);
    });
  }
}

/** Turns a question into a function of `dns` or of `dns.promises`. */
type Style = (question: Question) => (...args: unknown[]) => unknown;

const withCallback: Style =
  (question) =>
  (...args) => {
    const done = args.length > 1 ? args.pop() : undefined;
    assertType('callback', done, 'function');
    question(args, done as Done);
    return {};
  };

/** `names` are the keys for an answer of two values. */
function withPromise(question: Question, names: readonly string[] = []): ReturnType<Style> {
  return (...args) => {
    let done: Done = () => {};
    const promise = new Promise((resolve, reject) => {
      done = (error, ...found) => {
        if (error) reject(error);
        else if (found.length === 1) resolve(found[0]);
        else resolve(Object.fromEntries(names.map((name, at) => [name, found[at]])));
      };
    });
    question(args, done);
    return promise;
  };
}

function resolverMethods(channel: Channel, style: Style): object {
  const methods: Record<string, unknown> = {
    getServers: () => [...channel.servers],
    setServers: (servers: unknown) => channel.setServers(servers),
    reverse: style((args, done) => channel.reverse(args, done)),
    resolve: style(([name, type = 'A'], done) => {
      assertType('rrtype', type, 'string');
      const record = RECORDS.find((one) => one.toUpperCase() === type);
      if (record === undefined) throw invalidValue('rrtype', type);
      channel.query(record, [name], done);
    }),
  };
  for (const record of RECORDS) {
    const ask: Question = (args, done) => channel.query(record, args, done);
    methods[`resolve${SUFFIXES[record] ?? record}`] = style(ask);
  }
  return methods;
}

function resolverClass(host: ThreadHost, style: Style): object {
  return class Resolver {
    readonly #channel = new Channel(host);

    constructor({ timeout = -1, tries = 4 } = {}) {
      assertInteger('options.timeout', timeout, -1, 2 ** 31 - 1);
      assertInteger('options.tries', tries, 1, 2 ** 31 - 1);
      Object.assign(this, resolverMethods(this.#channel, style));
    }

    cancel(): void {
      this.#channel.cancel();
    }

    setLocalAddress(): never {
      throw notSimulated('calls setLocalAddress of a dns.Resolver');
    }
  };
}

export function dnsOf(host: ThreadHost): object {
  let order = 'verbatim';
  const channel = new Channel(host);
  const { lookup, lookupService } = systemQuestions(host, () => order);
  const moduleOf = (style: Style): object =>
    Object.assign(resolverMethods(channel, style), {
      Resolver: resolverClass(host, style),
      getDefaultResultOrder: () => order,
      setDefaultResultOrder: (given: string) => {
        assertOrder('dnsOrder', given);
        order = given;
      },
    });

  const promised = withPromise(lookup!, ['address', 'family']);
  const promises = Object.assign(moduleOf(withPromise), {
    // Node rejects for a missing name, and throws for other bad arguments.
    lookup: (name: unknown, options?: unknown) =>
      name ? promised(name, options) : Promise.try(promised, name, options),
    lookupService: withPromise(lookupService!, ['hostname', 'service']),
  });
  const promisified = (question: Question, value: unknown): unknown =>
    Object.defineProperty(withCallback(question), promisify.custom, { value });
  return Object.assign(moduleOf(withCallback), {
    ADDRCONFIG,
    ALL,
    V4MAPPED,
    lookup: promisified(lookup!, promises.lookup),
    lookupService: promisified(lookupService!, promises.lookupService),
    promises,
  });
}
