/** `node:dns` for one program: the names of the simulated hosts, and nothing else. */
import { isIP } from 'node:net';
import { lookUp } from '../../kernel/resolver.ts';
import { callbackOf, type NetHost, systemError } from './net-host.ts';

interface Address {
  readonly address: string;
  readonly family: number;
}
interface LookupOptions {
  readonly all?: boolean;
  readonly family?: number | string;
}
type Done = (error: unknown, ...found: unknown[]) => void;

export function dnsOf(host: NetHost): Readonly<Record<string, unknown>> {
  const find = async (name: string, call: string): Promise<Address> => {
    await later(() => {});
    const family = isIP(name);
    if (family !== 0) return { address: name, family };
    const found = await new Promise<{ address: string } | string>((done) =>
      lookUp(host, name, done),
    );
    if (typeof found !== 'string') return { address: found.address, family: 4 };
    // Only getaddrinfo knows EAI_AGAIN.
    const code = found === 'EAI_AGAIN' && call !== 'getaddrinfo' ? 'ESERVFAIL' : found;
    throw Object.assign(systemError(code, call, name), { hostname: name });
  };
  /** Settles in a later turn, as Node does. */
  const later = <T>(look: () => T): Promise<T> =>
    new Promise((resolve, reject) => {
      host.timers.setImmediate(() => {
        try {
          resolve(look());
        } catch (error) {
          reject(error);
        }
      });
    });

  const lookupOptionsOf = (options: unknown): LookupOptions =>
    typeof options === 'object' && options !== null ? options : { family: options as number };
  const promises: Record<string, (...args: never[]) => unknown> = {
    lookup: (name: string, options?: unknown) =>
      find(name, 'getaddrinfo').then((found) => {
        const { all, family } = lookupOptionsOf(options);
        if (family === 6 || family === 'IPv6') throw systemError('ENOTFOUND', 'getaddrinfo', name);
        return all === true ? [found] : found;
      }),
    resolve4: (name: string, options?: { ttl?: boolean }) =>
      find(name, 'queryA').then(({ address }) => [
        options?.ttl === true ? { address, ttl: 60 } : address,
      ]),
    resolve: (name: string, type = 'A') =>
      type === 'A' ? promises.resolve4!(name as never) : none(`query${type}`, name),
    reverse: (address: string) =>
      later(() => {
        const found = host.resolve(address);
        if (found === null) throw systemError('ENOTFOUND', 'getHostByAddr', address);
        return [found.name];
      }),
  };
  const none = (call: string, name: string): Promise<never> =>
    find(name, call).then(() => {
      throw systemError('ENODATA', call, name);
    });
  for (const type of [
    '6',
    'Any',
    'Caa',
    'Cname',
    'Mx',
    'Naptr',
    'Ns',
    'Ptr',
    'Soa',
    'Srv',
    'Txt',
  ]) {
    promises[`resolve${type}`] = (name: string) => none(`query${type}`, name);
  }

  const callbacks: Record<string, unknown> = {};
  for (const [name, ask] of Object.entries(promises)) {
    callbacks[name] = (...args: unknown[]): void => {
      const done = callbackOf(args) as Done;
      const given = args.filter((arg) => arg !== done) as never[];
      (ask(...given) as Promise<unknown>).then(
        (found) => {
          const { address, family } = found as Address;
          process.nextTick(done, null, ...(family === undefined ? [found] : [address, family]));
        },
        (error) => process.nextTick(done, error),
      );
    };
  }

  const settings = {
    getServers: () => ['10.0.0.0'],
    setServers: () => {},
    getDefaultResultOrder: () => 'verbatim',
    setDefaultResultOrder: () => {},
  };
  const resolverOf = (answers: object) =>
    class Resolver {
      constructor() {
        Object.assign(this, answers, settings, { cancel: () => {} });
      }
    };
  return {
    ...callbacks,
    ...settings,
    Resolver: resolverOf(callbacks),
    promises: { ...promises, ...settings, Resolver: resolverOf(promises) },
  };
}
