/** The machine and the process as a program sees them: `node:os`, `process` and `console`. */
import { Console } from 'node:console';
import { EventEmitter } from 'node:events';
import { posix } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { type NetHost, systemError } from './net-host.ts';

export interface MachineHost extends NetHost {
  readonly name: string;
  readonly env: Readonly<Record<string, string>>;
  print(line: string): void;
  exit(code: number): void;
  signal(name: NodeJS.Signals): void;
}

/** Thrown to leave the code that called `process.exit`. */
export class Exit extends Error {}

export const MEMORY_BYTES = 4 * 1024 ** 3;

export function osOf(host: MachineHost) {
  return {
    EOL: '\n',
    hostname: () => host.name,
    platform: () => 'linux',
    type: () => 'Linux',
    arch: () => 'x64',
    release: () => '6.1.0',
    homedir: () => '/root',
    tmpdir: () => '/tmp',
    totalmem: () => MEMORY_BYTES,
    freemem: () => MEMORY_BYTES / 2,
    uptime: () => host.micros() / 1e6,
    loadavg: () => [0, 0, 0],
    cpus: () => [{ model: 'simulated', speed: 1000, times: {} }],
    availableParallelism: () => 1,
    networkInterfaces: () => ({
      eth0: [{ address: host.address, family: 'IPv4', internal: false }],
    }),
  };
}

export function processOf(host: MachineHost, getBuiltinModule: (name: string) => unknown) {
  const memory = { rss: 0, heapTotal: 0, heapUsed: 0, external: 0, arrayBuffers: 0 };
  const hrtime = (since?: readonly [number, number]): [number, number] => {
    const micros = host.micros() - (since === undefined ? 0 : since[0] * 1e6 + since[1] / 1000);
    const seconds = Math.floor(micros / 1e6);
    return [seconds, Math.round((micros - seconds * 1e6) * 1000)];
  };
  hrtime.bigint = (): bigint => BigInt(Math.floor(host.micros())) * 1000n;

  const exit = (code?: number): never => {
    const { exitCode, isExiting } = own;
    own.exitCode = Number(code ?? exitCode ?? 0);
    own.isExiting = true;
    if (!isExiting) own.emit('exit', own.exitCode);
    host.exit(own.exitCode);
    throw new Exit('the program has ended');
  };

  const kill = (pid: number, signal: NodeJS.Signals | 0 = 'SIGTERM'): true => {
    if (pid !== own.pid) throw systemError('ESRCH', 'kill', '');
    if (signal !== 0) host.signal(signal);
    return true;
  };

  const own = Object.assign(new EventEmitter(), {
    exit,
    kill,
    exitCode: undefined as number | undefined,
    isExiting: false,
    argv: ['/usr/bin/node', posix.join('/', `${host.name}.js`)],
    execArgv: [],
    env: { SEEDRAFT_SIMULATION: '1', ...host.env },
    pid: 1,
    ppid: 0,
    title: host.name,
    platform: 'linux',
    arch: 'x64',
    version: process.version,
    versions: process.versions,
    stdout: outputOf(host, 1),
    stderr: outputOf(host, 2),
    stdin: Readable.from([]),
    release: process.release,
    config: process.config,
    hrtime,
    getBuiltinModule,
    cwd: () => '/',
    uptime: () => host.micros() / 1e6,
    memoryUsage: Object.assign(() => ({ ...memory }), { rss: () => 0 }),
    constrainedMemory: () => MEMORY_BYTES,
    availableMemory: () => MEMORY_BYTES,
    cpuUsage: () => ({ user: 0, system: 0 }),
    getActiveResourcesInfo: () => [],
    nextTick: process.nextTick.bind(process),
    emitWarning: (warning: unknown) => host.print(`warning: ${String(warning)}`),
  });
  return own;
}

/** Standard output, which the run keeps line by line. */
function outputOf(host: MachineHost, fd: number): Writable {
  const write = (text: unknown, _encoding: unknown, done: () => void): void => {
    host.print(String(text).trimEnd());
    done();
  };
  return Object.assign(new Writable({ decodeStrings: false, write }), { fd, isTTY: false });
}

export function consoleOf(
  host: MachineHost,
  process: { stdout: Writable; stderr: Writable },
): Console {
  const console = new Console(process);
  const began = new Map<string, number>();
  const log = (label: string, ...data: unknown[]): void =>
    console.log(
      `${label}: ${(host.micros() - (began.get(label) ?? host.micros())) / 1000}ms`,
      ...data,
    );
  return Object.assign(console, {
    time: (label = 'default') => void began.set(label, host.micros()),
    timeLog: (label = 'default', ...data: unknown[]) => log(label, ...data),
    timeEnd: (label = 'default') => {
      log(label);
      began.delete(label);
    },
  });
}
