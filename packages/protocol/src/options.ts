/** The options of members and clients, and their validation. Invalid ones throw TypeError. */

import {
  type Protocol,
  type Roster,
  rosterOf,
  sizesOf,
  validateProtocol,
} from '../../../sim/src/index.ts';
import {
  type Address,
  type PeerSecurity,
  parseAddress,
  type TlsMaterial,
  validateSecret,
  validateTls,
} from '../../node/src/index.ts';
import { isLoopbackHost } from '../../node/src/net/address.ts';

interface ClusterOptions {
  /** The address of each member, `host:port`, by its name. */
  readonly members: Readonly<Record<string, string>>;
  /** A secret of at least 16 characters that members and clients share. It does not encrypt. */
  readonly secret?: string;
  /** Mutual TLS for members and clients, in place of `secret`. */
  readonly tls?: TlsMaterial;
}

export interface ConnectProtocolOptions extends ClusterOptions {
  /** Milliseconds after which a call gives up. Default 10,000. */
  readonly timeout?: number;
}

export type Log = (level: 'debug' | 'info' | 'warn' | 'error', message: string) => void;

export interface ServeProtocolOptions extends ClusterOptions {
  /** Which of `members` this is. */
  readonly name: string;
  /** The data directory. */
  readonly data: string;
  /** Allows an empty directory. Give it at the first start only, so that a lost disk is noticed. */
  readonly bootstrap?: boolean;
  /** Where it listens, if not at its address in `members`. */
  readonly listen?: string;
  /** Allows listening beyond loopback without `secret` or `tls`. */
  readonly insecure?: boolean;
  /** Gets the member's log lines, as `info`. By default, all but `debug` go to stderr. */
  readonly log?: Log;
}

export interface Cluster {
  readonly addresses: ReadonlyMap<string, Address>;
  readonly security: PeerSecurity;
}

export interface Settings extends Cluster {
  readonly protocol: Protocol;
  readonly roster: Roster;
  readonly name: string;
  readonly data: string;
  readonly bootstrap: boolean;
  readonly listen: Address;
  readonly log: Log;
}

const CLUSTER_TYPES = { members: 'object', secret: 'string', tls: 'object' };
const SERVE_TYPES = {
  ...CLUSTER_TYPES,
  name: 'string',
  data: 'string',
  bootstrap: 'boolean',
  listen: 'string',
  insecure: 'boolean',
  log: 'function',
};

export function checkTypes(given: object, types: Readonly<Record<string, string>>): void {
  const names = Object.keys(types).join(', ');
  if (typeof given !== 'object' || given === null)
    throw new TypeError(`Give an object of ${names}.`);
  for (const [key, value] of Object.entries(given)) {
    if (!Object.hasOwn(types, key)) throw new TypeError(`${key} is unknown: use ${names}.`);
    if (value === undefined || types[key] === 'any') continue;
    if (value === null || typeof value !== types[key])
      throw new TypeError(`${key} must be of type ${types[key]}.`);
  }
}

export function clientSettings(options: ConnectProtocolOptions): Cluster & { timeout: number } {
  checkTypes(options, { ...CLUSTER_TYPES, timeout: 'number' });
  const { timeout = 10_000 } = options;
  if (!(timeout > 0)) throw new TypeError('timeout must be a number of milliseconds above 0.');
  return { ...clusterOf(options), timeout };
}

export function serverSettings(protocol: Protocol, options: ServeProtocolOptions): Settings {
  const problem = validateProtocol(protocol);
  if (problem !== null) throw new TypeError(`${problem}.`);
  checkTypes(options, SERVE_TYPES);
  const { addresses, security } = clusterOf(options);
  const { name, data, bootstrap = false } = options;

  const sizes = sizesOf(protocol);
  if (!sizes.includes(addresses.size))
    throw new TypeError(
      `${protocol.name} runs on ${sizes.join(' or ')} members, but ${addresses.size} are given.`,
    );
  const roster = rosterOf(protocol, addresses.size);
  const names = roster.members.join(', ');
  if (!roster.members.every((one) => addresses.has(one)))
    throw new TypeError(`The members of ${protocol.name} must be named ${names}.`);
  if (!addresses.has(name)) throw new TypeError(`The member's name must be one of ${names}.`);
  if (!data) throw new TypeError('data must name a directory.');

  const listen = addressOf('listen', options.listen ?? options.members[name]!);
  if (security.kind === 'open' && !options.insecure && !isLoopbackHost(listen.host))
    throw new TypeError(
      `On ${listen.host}, anyone could act as a member. Give a secret (--secret-file) or TLS, or accept that risk with insecure: true (--insecure).`,
    );
  const toStderr: Log = (level, message) => {
    if (level !== 'debug') process.stderr.write(`${name}: ${message}\n`);
  };
  const log = options.log ?? toStderr;
  return { protocol, roster, name, data, bootstrap, listen, log, addresses, security };
}

function clusterOf({ members = {}, secret, tls }: ClusterOptions): Cluster {
  const entries = Object.entries(members);
  if (entries.length === 0 || Array.isArray(members))
    throw new TypeError("members must give addresses by name: { n1: '127.0.0.1:7501' }.");
  if (new Set(Object.values(members)).size < entries.length)
    throw new TypeError('Two members have the same address: give each its own port.');
  const addresses = new Map(entries.map(([name, text]) => [name, addressOf(name, text)]));
  return { addresses, security: securityOf(secret, tls) };
}

function addressOf(name: string, text: string): Address {
  const address = parseAddress(text);
  if (address !== null && address.port !== 0) return address;
  throw new TypeError(`The address of ${name} must be host:port, but is ${JSON.stringify(text)}.`);
}

function securityOf(secret: string | undefined, tls: TlsMaterial | undefined): PeerSecurity {
  if (tls !== undefined) {
    if (secret !== undefined) throw new TypeError('Give either secret or tls, but not both.');
    if (!tls.cert || !tls.key || !tls.ca) throw new TypeError('tls needs cert, key and ca.');
    const error = validateTls(tls);
    if (error !== null) throw new TypeError(`The ${error.part} of TLS ${error.sentence}.`);
    return { ...tls, kind: 'tls' };
  }
  if (secret === undefined) return { kind: 'open' };
  const problem = validateSecret(secret);
  if (problem !== null) throw new TypeError(problem);
  return { kind: 'secret', secret };
}
