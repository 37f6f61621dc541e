/** How PostgreSQL is found, started and promoted. */
import { existsSync, readdirSync } from 'node:fs';
import type { ServerSettings } from '../../define.ts';
import { PostgresSession } from '../sessions/postgres-session.ts';
import { type ServerKind, UNREAL_ADDRESS } from './kind.ts';

const PORT = 5432;
const LINUX_KEEPALIVE_SECONDS = 7200;
export const SUPERUSER = 'postgres';

/** The user's settings take precedence. */
const DEFAULTS: ServerSettings = {
  // Small buffers make a start faster.
  shared_buffers: '8MB',
  max_files_per_process: 100,
  log_line_prefix: '[%p] ',
  log_checkpoints: false,
  wal_retrieve_retry_interval: '100ms',
};

const FIXED: ServerSettings = {
  listen_addresses: UNREAL_ADDRESS,
  port: PORT,
  unix_socket_directories: '',
  // Names in /dev/shm would collide between two runs of one seed.
  dynamic_shared_memory_type: 'mmap',
  // The library sees these calls, and not the alternatives.
  wal_sync_method: 'fdatasync',
  recovery_init_sync_method: 'syncfs',
  update_process_title: false,
  huge_pages: false,
  jit: false,
};

const ALSO_FIXED = [
  'io_method',
  'data_directory',
  'config_file',
  'external_pid_file',
  'logging_collector',
  'log_destination',
  'log_min_messages',
  'primary_conninfo',
  'ssl',
];

/** The folders `PARENT/PREFIX15/bin`, the newest version first. */
function versionsIn(parent: string, prefix: string): readonly string[] {
  const names = existsSync(parent) ? readdirSync(parent) : [];
  const versions = names
    .filter((name) => name.startsWith(prefix))
    .map((name) => Number(name.slice(prefix.length)))
    .filter(Number.isInteger);
  return versions.sort((one, other) => other - one).map((one) => `${parent}/${prefix}${one}/bin`);
}

/** Reads a value such as `30`, `30s` or `2min`. */
function secondsOf(value: string): number {
  const units: Readonly<Record<string, number>> = { ms: 0.001, min: 60, h: 3600, d: 86_400 };
  return Number.parseFloat(value) * (units[value.replace(/^[\d.\s]+/, '')] ?? 1);
}

function argumentsOf(settings: ServerSettings): readonly string[] {
  return Object.entries(settings).flatMap(([name, value]) => ['-c', `${name}=${value}`]);
}

export const POSTGRES: ServerKind = {
  name: 'PostgreSQL',
  port: PORT,
  sessions() {
    const writers = new Set<string>();
    return () => new PostgresSession(writers);
  },

  executables: ['postgres'],
  usualFolders: () => [...versionsIn('/usr/lib/postgresql', ''), ...versionsIn('/usr', 'pgsql-')],
  packages: { debian: 'postgresql', conda: 'postgresql' },
  versionPattern: /\((?<product>PostgreSQL)\) (?<version>\d[\w.]*)/,
  oldestMajor: 14,

  fixedSettings: new RegExp(`^(${[...Object.keys(FIXED), ...ALSO_FIXED].join('|')})$`, 'i'),
  command: ({ settings, replica }, major) => [
    '-D',
    '.',
    ...argumentsOf({
      ...DEFAULTS,
      // A new replica starts from the template, and needs all WAL since then.
      ...(replica && { wal_keep_size: '1GB' }),
      ...settings,
      ...FIXED,
      ...(major >= 18 && { io_method: 'sync' }),
    }),
  ],
  argumentsOf,
  withoutReplica: { synchronous_standby_names: '' },
  keepAliveOf: ({ tcp_keepalives_idle: idle = 0 }) =>
    secondsOf(String(idle)) || LINUX_KEEPALIVE_SECONDS,
  logMarker: 'pg_wal/0',
  // A fast shutdown. After SIGTERM it would wait for its clients to leave.
  stopSignal: 'SIGINT',

  following: (address) => ({
    primary_conninfo: `hostaddr=${address} port=${PORT} user=${SUPERUSER} sslmode=disable gssencmode=disable`,
  }),
  replicaFile: 'standby.signal',
  followsPattern: /started streaming WAL from primary/,
  promotion: { file: 'promote', signal: 'SIGUSR1' },
};
