/** How Redis or Valkey is found, started and promoted. */
import type { ServerSettings } from '../../define.ts';
import { RedisSession } from '../sessions/redis-session.ts';
import { type ServerKind, UNREAL_ADDRESS } from './kind.ts';

const PORT = 6379;

/** The user's settings take precedence. */
const DEFAULTS: ServerSettings = { maxclients: 1000 };

const FIXED: ServerSettings = {
  bind: UNREAL_ADDRESS,
  port: PORT,
  'protected-mode': false,
  // That thread would not take turns, and a child that writes to a full pipe would keep its turn.
  'jemalloc-bg-thread': false,
  'repl-diskless-sync': false,
  'set-proc-title': false,
};

const ALSO_FIXED = [
  'dir',
  'daemonize',
  'supervised',
  'include',
  'pidfile',
  'logfile',
  'loglevel',
  'syslog-.*',
  'unixsocket',
  'io-threads',
  'replicaof',
  'slaveof',
  'cluster-enabled',
  'tls-.*',
];

function wordOf(value: ServerSettings[string]): string {
  if (typeof value !== 'boolean') return String(value);
  return value ? 'yes' : 'no';
}

function argumentsOf(settings: ServerSettings): readonly string[] {
  return Object.entries(settings).flatMap(([name, value]) => [`--${name}`, wordOf(value)]);
}

export const REDIS: ServerKind = {
  name: 'Redis',
  port: PORT,
  sessions: () => () => new RedisSession(),

  executables: ['redis-server', 'valkey-server'],
  usualFolders: () => [],
  packages: { debian: 'redis-server', conda: 'valkey-server' },
  versionPattern: /^(?<product>\w+) server v=(?<version>\d[\w.]*)/,
  oldestMajor: 7,

  fixedSettings: new RegExp(`^(${[...Object.keys(FIXED), ...ALSO_FIXED].join('|')})$`, 'i'),
  command: ({ settings }) => argumentsOf({ ...DEFAULTS, ...settings, ...FIXED }),
  argumentsOf,
  withoutReplica: { 'min-replicas-to-write': 0 },
  keepAliveOf: (settings) => Number(settings['tcp-keepalive'] ?? 300),
  logMarker: '.incr',
  stopSignal: 'SIGTERM',

  following: (address) => ({ replicaof: `${address} ${PORT}` }),
  followsPattern: /sync: Finished with success|Successful partial resynchronization/,
  promotion: { command: 'REPLICAOF NO ONE\r\n' },
};
