/** The machine as a program sees it: Linux, with one CPU and 4 GiB. */
import process from 'node:process';
import { OS_CONSTANTS } from '../kernel/constants.ts';
import { codedError } from '../kernel/errors.ts';
import { localeOf } from './realm/locale.ts';
import type { ThreadHost } from './thread-host.ts';

export const MEMORY_BYTES = 4 * 1024 ** 3;
/** The time that a machine has run before the simulation starts. */
const BOOT_SECONDS = 60;

function interfaceOf(address: string, netmask: string, bits: number): object {
  const internal = address === '127.0.0.1';
  const last = Number(address.split('.')[3]).toString(16).padStart(2, '0');
  const mac = internal ? '00:00:00:00:00:00' : `02:00:0a:00:00:${last}`;
  return { address, netmask, family: 'IPv4', mac, internal, cidr: `${address}/${bits}` };
}

export function osOf(host: ThreadHost): object {
  const { env } = host;
  let priority = 0;
  const texts = {
    arch: () => 'x64',
    endianness: () => 'LE',
    homedir: () => env.HOME ?? '/root',
    hostname: () => host.name,
    machine: () => 'x86_64',
    platform: () => 'linux',
    release: () => '6.1.0',
    tmpdir: () => (env.TMPDIR || env.TMP || env.TEMP || '/tmp').replace(/(?<=.)\/$/, ''),
    type: () => 'Linux',
    version: () => '#1 SMP',
  };
  const numbers = {
    availableParallelism: () => 1,
    freemem: () => MEMORY_BYTES / 2,
    totalmem: () => MEMORY_BYTES,
    uptime: () => BOOT_SECONDS + host.readClock() / 1e6,
  };
  // As in Node, these functions convert to their result.
  for (const get of Object.values({ ...texts, ...numbers })) {
    Object.assign(get, { [Symbol.toPrimitive]: () => get() });
  }

  return {
    ...texts,
    ...numbers,
    EOL: '\n',
    devNull: '/dev/null',
    constants: OS_CONSTANTS,
    loadavg: () => [0, 0, 0],
    cpus: () => {
      const times = { user: 0, nice: 0, sys: 0, idle: Math.floor(host.micros() / 1000), irq: 0 };
      return [{ model: 'simulated', speed: 1000, times }];
    },
    networkInterfaces: () => ({
      lo: [interfaceOf('127.0.0.1', '255.0.0.0', 8)],
      eth0: [interfaceOf(host.address, '255.255.255.0', 24)],
    }),
    userInfo: ({ encoding = 'utf8' }: { readonly encoding?: string } = {}) => {
      const text = (value: string): unknown => (encoding === 'buffer' ? Buffer.from(value) : value);
      return {
        uid: 0,
        gid: 0,
        username: text('root'),
        homedir: text('/root'),
        shell: text('/bin/sh'),
      };
    },
    getPriority: () => priority,
    setPriority: (...args: number[]) => {
      priority = args.at(-1) ?? 0;
    },
  };
}

export function navigatorClassOf(host: ThreadHost): object {
  function Navigator(): never {
    throw codedError(TypeError, 'ERR_ILLEGAL_CONSTRUCTOR', 'Illegal constructor');
  }
  const language = localeOf(host);
  const userAgent = `Node.js/${Number.parseInt(process.versions.node, 10)}`;
  Object.assign(Navigator.prototype, {
    hardwareConcurrency: 1,
    language,
    languages: [language],
    platform: 'linux',
    userAgent,
  });
  const locks = (): unknown => (host.builtin('worker_threads') as { locks: object }).locks;
  Object.defineProperty(Navigator.prototype, 'locks', { get: locks, enumerable: true });
  return Navigator;
}
