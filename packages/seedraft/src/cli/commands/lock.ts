/**
 * `seedraft lock` and `seedraft elect`: run a command on one host at a time, or only on the
 * elected one.
 */
import { type Client, type Lock, SeedraftError } from '../../../../client/src/index.ts';
import type { KvValue } from '../../../../kv/src/index.ts';
import { holderOf } from '../../../../kv/src/lock.ts';
import { EXIT, UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { interruptible } from '../interrupt.ts';
import { runLocked } from '../job/run-locked.ts';
import { listenForStopSignals } from '../job/stop-signals.ts';
import { note, out, outputClosed } from '../output.ts';
import { addConnectOptions, type ConnectFlags, DEFAULT_TIMEOUT } from '../shared/connect.ts';
import { withKeyValueClient } from '../shared/key-value.ts';
import { parseTime, parseTimeOrZero } from '../shared/time.ts';

interface LockFlags extends Omit<ConnectFlags, 'timeout'> {
  readonly timeout?: string;
  readonly ttl: string;
}

interface ElectFlags extends LockFlags {
  readonly watch?: boolean;
}

/** A lock that could not be released in this time expires by itself, ms. */
const RELEASE_TIMEOUT = 5000;
/** Time for taking the lock even if connecting has used up --timeout, ms. */
const MIN_ATTEMPT = 2000;

export function addLock(program: CliCommand): void {
  addLockCommand(program, 'lock', addConnectOptions)
    .description(
      'Acquires the lock, runs the command, and releases the lock once all its processes have ' +
        'exited. Without a command, holds the lock until Ctrl-C. The command gets a fencing token ' +
        'in SEEDRAFT_LOCK_TOKEN.\n\n' +
        'On SIGINT, SIGTERM, SIGHUP or SIGQUIT its processes get SIGTERM, and on a second signal ' +
        'SIGKILL. If the lock is lost (the cluster is unreachable for --ttl), they get SIGTERM, ' +
        'then SIGKILL.\n\n' +
        "Exit codes: the command's own (128 + n after signal n); 1 if the lock is still taken at " +
        '--timeout; 69 if the lock was lost; 130 if interrupted while waiting.',
    )
    .argument('<name>')
    .argument('[command...]')
    .examples(
      ['lock nightly -- ./backup.sh', 'one host at a time'],
      ['lock nightly --timeout 0 -- ./backup.sh', 'skip it if another host holds the lock'],
    )
    .runs((name: string, command: string[], flags: LockFlags) => hold(name, null, command, flags));
}

export function addElect(program: CliCommand): void {
  addLockCommand(program, 'elect', (command) =>
    addConnectOptions(command, 'a candidate waits until elected'),
  )
    .description(
      'Elects one of your own processes, not the Raft leader. With a value, such as its address: waits until this process is elected, publishes the value, and runs the command like ' +
        '`lock`. Without a command, prints the fencing token and stays elected until Ctrl-C. Without a ' +
        'value: prints the value that the elected process has published.',
    )
    .argument('<name>')
    .argument('[value]')
    .argument('[command...]')
    .option('--watch', 'print the elected value whenever it changes')
    .examples(
      ['elect scheduler 10.0.0.7:80 -- ./scheduler.sh', 'runs on one host; others take over'],
      ['elect scheduler', 'where it runs now'],
    )
    .runs((name: string, value: string | undefined, command: string[], flags: ElectFlags) => {
      if (value === undefined) return showElected(name, flags);
      if (!flags.watch) return hold(name, value, command, flags);
      throw new UsageError('give a value to be elected, or --watch to see who is.');
    });
}

function addLockCommand(
  program: CliCommand,
  command: string,
  addOptions: (command: CliCommand) => CliCommand,
): CliCommand {
  return program
    .command(command)
    .use(addOptions)
    .option('--ttl <time>', 'time after which others get the lock if this host fails', '15s');
}

function hold(
  name: string,
  value: KvValue,
  command: readonly string[],
  flags: LockFlags,
): Promise<number> {
  const ttl = parseTime('--ttl', flags.ttl);
  if (ttl < 1000) throw new UsageError(`--ttl ${flags.ttl}: give at least 1s.`);
  const limit =
    flags.timeout === undefined ? Infinity : parseTimeOrZero('--timeout', flags.timeout);
  const deadline = performance.now() + limit;

  const stop = listenForStopSignals();
  // An attempt to connect cannot be aborted, and leaves nothing to clean up.
  const exit = (): never => process.exit(EXIT.interrupted);
  stop.first.addEventListener('abort', exit);

  const action = async (client: Client) => {
    stop.first.removeEventListener('abort', exit);
    const options = { ttl, value, timeout: limit, signal: stop.first };
    const lock = await acquire(client, name, options, deadline);
    if (lock === null) {
      const code = stop.first.aborted ? EXIT.interrupted : EXIT.missing;
      return { text: '', json: { name, held: false }, code };
    }
    try {
      const code = await (command.length > 0
        ? runLocked(command, lock, ttl, stop)
        : holdUntilStopped(lock, stop.first));
      return { text: '', json: { name, held: true, token: lock.token, exitCode: code }, code };
    } finally {
      await release(lock, ttl);
    }
  };
  // The one attempt of --timeout 0 still needs time for its answer.
  const timeout = limit === 0 ? DEFAULT_TIMEOUT : (flags.timeout ?? DEFAULT_TIMEOUT);
  return withKeyValueClient({ ...flags, timeout }, action, deadline);
}

/** Acquires the lock. Returns null if interrupted, or if another holder keeps it (and says so). */
async function acquire(
  client: Client,
  name: string,
  options: { ttl: number; value: KvValue; timeout: number; signal: AbortSignal },
  deadline: number,
): Promise<Lock | null> {
  const { ttl, signal } = options;
  try {
    for (;;) {
      const timeout = Math.max(MIN_ATTEMPT, Math.ceil(deadline - performance.now()));
      const lock = await client.lock(name, {
        ...options,
        timeout: Math.min(timeout, options.timeout),
      });
      if (lock.isHeld && !signal.aborted) return lock;
      await release(lock, ttl);
      signal.throwIfAborted();
    }
  } catch (error) {
    if (signal.aborted) return null;
    if (!(error instanceof SeedraftError) || error.code !== 'LOCK_HELD') throw error;
    note(error.message);
    return null;
  }
}

/** Releases the lock. A failure only prints a note: an error would make callers rerun the job. */
async function release(lock: Lock, ttl: number): Promise<void> {
  try {
    await lock.release({ timeout: Math.min(ttl, RELEASE_TIMEOUT) });
  } catch (error) {
    if (!(error instanceof SeedraftError)) throw error;
    note(`${lock.name} could not be released (${error.code}); it expires after --ttl`);
  }
}

/** Prints the token, and holds the lock until it is lost or the process is interrupted. */
async function holdUntilStopped(lock: Lock, signal: AbortSignal): Promise<number> {
  out(`${lock.token}`);
  const over = AbortSignal.any([signal, lock.signal]);
  // Keeps the process alive.
  const alive = setInterval(() => {}, 60_000);
  await new Promise<void>((resolve) => {
    if (over.aborted) resolve();
    over.addEventListener('abort', () => resolve(), { once: true });
  });
  clearInterval(alive);
  if (!lock.signal.aborted) return EXIT.pass;
  note((lock.signal.reason as Error).message);
  return EXIT.refused;
}

function showElected(name: string, flags: ElectFlags): Promise<number> {
  const output = (value: KvValue | null) => ({
    text: `${value ?? '(nobody)'}`,
    json: { name, elected: value },
  });
  const once = async (client: Client) => {
    // `holders` would wait through an outage, past --timeout.
    const item = await client.kv('locks').get(name);
    const holder = item === null ? null : holderOf(item);
    return { ...output(holder?.value ?? null), code: holder === null ? EXIT.missing : EXIT.pass };
  };
  const watch = (client: Client) =>
    interruptible(async (interrupted) => {
      const signal = AbortSignal.any([interrupted, outputClosed]);
      for await (const holder of client.holders(name, { signal })) {
        const one = output(holder?.value ?? null);
        out(flags.json ? JSON.stringify(one.json) : one.text);
      }
      return { text: '', json: null };
    });
  return withKeyValueClient({ timeout: DEFAULT_TIMEOUT, ...flags }, flags.watch ? watch : once);
}
