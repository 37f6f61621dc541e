/**
 * Finds options of `createNode` with which no member can work, before anything is written. Wrong
 * values with which a member does work only give warnings (read-node-options.ts).
 */
import { isObject } from '#codec';
import type { NodeOptions } from '#node';
import type { CreateNodeOptions } from './create-node.ts';

type Security = NonNullable<NodeOptions['security']>;

const isTextOrBytes = (value: unknown): boolean =>
  typeof value === 'string' || ArrayBuffer.isView(value) || value instanceof ArrayBuffer;
const isIterable = (value: unknown): boolean => Symbol.iterator in Object(value);

/**
 * Returns an error message with a remedy, or null. It never shows a value, which may be a secret.
 */
export function unusableOption(options: CreateNodeOptions, security: Security): string | null {
  const { data, machine, log, apis } = options;
  if (typeof data !== 'string' || data === '' || data.includes('\0'))
    return 'data: give the path of a directory.';
  if (machine != null && (typeof machine !== 'function' || /^class[\s{]/.test(`${machine}`))) {
    return 'machine: give a function that creates the state machine: () => new Machine().';
  }
  if (log && typeof log !== 'function') {
    return 'log: give a function, such as (event) => console.log(event).';
  }
  if (options.advertise != null && !isObject(options.advertise))
    return "advertise: give an object such as { peer: '10.0.0.1:7400', client: '10.0.0.1:7401' }.";
  if (apis === null) return "apis: give an object such as { redis: '127.0.0.1:6379' }, or none.";
  return unusableStart(options) ?? unusableSecurity(security);
}

function unusableStart({ cluster, peers = [], join, ticket }: CreateNodeOptions): string | null {
  const isJoining = join !== undefined || ticket !== undefined;
  if (ticket !== undefined && !(Array.isArray(ticket?.peers) && ticket.peers.every(isObject))) {
    return 'ticket: give the object that requestId returned.';
  }
  if (isJoining && !isIterable(join ?? ticket?.peers)) {
    return "join: give an array of client addresses, such as ['10.0.0.1:7401'].";
  }
  if (isJoining ? peers === null : !(isIterable(peers) && [...peers].every(isObject))) {
    return "peers: give an array such as [{ id: 2, address: '10.0.0.2:7400' }].";
  }
  if (!isJoining && cluster !== undefined && typeof cluster !== 'string') {
    return 'cluster: give its name as a string.';
  }
  return null;
}

function unusableSecurity({ peers = { kind: 'open' }, clients = {} }: Security): string | null {
  if (peers === null || clients === null) {
    return 'security: give peers and clients as objects, or leave them out.';
  }
  if (peers.kind === 'secret' && !isTextOrBytes(peers.secret)) {
    return 'secret: give a string of at least 16 characters.';
  }
  if (peers.kind === 'secret' && !isTextOrBytes(peers.secondSecret ?? '')) {
    return 'secondSecret: give a string of at least 16 characters.';
  }

  const { tokens = [], tls } = clients;
  if (!Array.isArray(tokens) || !tokens.every((one) => isTextOrBytes(one?.token))) {
    return "tokens: give an array such as [{ token: 'TOKEN', role: 'admin' }].";
  }

  const materials = { peers: peers.kind === 'tls' ? peers : null, 'clients.tls': tls };
  for (const [name, one] of Object.entries(materials)) {
    const parts = one == null ? [] : [one.cert, one.key, one.ca];
    // An array is read as a CA that trusts nobody, with which a client port works.
    if (!parts.every((part) => isTextOrBytes(part) || Array.isArray(part))) {
      return `security.${name}: give cert, key and ca, each as the contents of a PEM file.`;
    }
  }
  return null;
}
