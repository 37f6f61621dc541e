/**
 * The simulated world for whole programs: the engine of `sim`, with machines that run ordinary
 * asynchronous code. After each event the real event loop turns once, so that promises settle
 * before the next event begins; nothing else is asynchronous, so a seed determines a run.
 */

import {
  type Choice,
  Clock,
  type CrashFate,
  Engine,
  EventKind,
  identityText,
  LimitReached,
  type Micros,
  msg,
  type Observer,
  type Plan,
  UserMistake,
  Violation,
  type Wait,
  type WorldView,
} from '../../../../sim/src/index.ts';
import { crc32c, hash64 } from '../../../codec/src/index.ts';
import type { TcpActivity, UdpActivity } from '../kernel/activity.ts';
import { Exit, running, switchTo } from '../kernel/context.ts';
import type { Connection } from '../kernel/tcp.ts';
import type { Datagram } from '../kernel/udp-socket.ts';
import { PROGRAM_WIRE } from '../kernel/wire.ts';
import { isLoadError } from '../loader/loader.ts';
import { NotSimulated } from '../loader/refusal.ts';
import { withoutShimFrames, withProjectPaths, withSourceLines } from '../loader/stack-traces.ts';
import { notingThrow } from '../loader/throw-site.ts';
import type { SharedChanges } from '../shims/realm/shared-objects.ts';
import { compilerAdvice, crashDetails, stackOf } from './crash-details.ts';
import { diskErrorAdvice } from './disk-advice.ts';
import { Host, type HostOptions } from './host.ts';
import type { ProgramThread } from './program-thread.ts';
import { SharedLocalhost } from './shared-localhost.ts';

/** Delay after which a supervisor restarts a program. */
export const RESTART_DELAY: Micros = 1_000_000;

export interface ProgramWorldOptions {
  readonly plan: Plan;
  readonly hosts: readonly HostOptions[];
  readonly keepChoices: boolean;
  readonly sharedLocalhost?: boolean | undefined;
}

export interface Printed {
  readonly at: Micros;
  readonly host: string;
  readonly line: string;
}

/** Observes when programs start, end and print. */
export interface ProgramObserver {
  onStart(host: Host): void;
  onEnd(host: Host): void;
  onPrint(host: Host, line: string): void;
  /** Called before an event begins, when all earlier ones are complete. */
  onEvent(choice: Choice): void;
}

export type TcpObserver = (host: Host, connection: Connection, activity: TcpActivity) => void;
type UdpObserver = (host: Host, datagram: Datagram, activity: UdpActivity) => void;

/** Finds a refusal of the simulator in an error or its causes. */
function limitIn(thrown: unknown, depth = 0): NotSimulated | null {
  if (thrown instanceof NotSimulated) return thrown;
  return thrown instanceof Error && depth < 10 ? limitIn(thrown.cause, depth + 1) : null;
}

export class ProgramWorld extends Engine<Host> implements WorldView {
  readonly members: readonly Host[];
  readonly sharedLocalhost: SharedLocalhost | null;
  readonly printed: Printed[] = [];
  /** Names that lead to one machine by its role, such as to the primary of a database. */
  readonly aliases = new Map<string, Host>();
  earlyObserver: ProgramObserver | null = null;
  readonly tcpObservers: TcpObserver[] = [];
  readonly udpObservers: UdpObserver[] = [];
  /**
   * The limits of the simulator that programs have met. The value is true if each time the program
   * only looked for an optional feature.
   */
  readonly limits = new Map<string, boolean>();
  /** What programs changed in built-in objects. Known once the run has ended. */
  sharedChanges: SharedChanges = { names: [], isUndone: true };
  /** The bytes that all programs have written to connections. */
  writtenBytes = 0;
  /**
   * The end of the grace period after the faults. The time limits within which the programs must
   * recover count from this time at the earliest.
   */
  graceEnd: Micros = 0;
  /** Returns true for an error that does not end the run. */
  tolerates: ((error: Error) => boolean) | null = null;
  /** Returns true for a crash after which the program is restarted, and the run goes on. */
  survives: ((host: Host, crash: Violation) => boolean) | null = null;
  /** The machine whose program is running, including its promises. */
  onPrinted: ((host: Host, line: string) => void) | null = null;
  /** Called before code of a program runs. */
  onEnter: ((host: Host) => void) | null = null;
  #current: Host | null = null;
  #failure: Error | null = null;
  /** Whether a program has run since the event loop last turned. */
  #hasRun = false;
  /** A round-robin counter for each group of machines. */
  readonly #turns = new Map<string, number>();

  constructor({ plan, hosts, keepChoices, sharedLocalhost }: ProgramWorldOptions) {
    super({ plan, wire: PROGRAM_WIRE, keepChoices, digests: undefined });
    this.sharedLocalhost = sharedLocalhost ? new SharedLocalhost(() => this.members) : null;
    this.members = hosts.map((options, position) => new Host(this, position + 1, options));
    for (const { id } of this.members) this.network.addMember(id);
  }

  clockOf(id: number): Clock {
    const { members } = this.plan;
    // Clocks never show a negative time, however far apart their offsets are.
    const origin = -Math.min(0, ...members.map(({ clock }) => clock.offset));
    const clock = members[id - 1]?.clock ?? { offset: 0, drift: 0 };
    return new Clock(origin + clock.offset, clock.drift);
  }

  /** Returns the deadline for a timeout that starts now. It does not run during the grace period. */
  deadline(timeout: Micros): Micros {
    return Math.max(this.now, this.graceEnd) + timeout;
  }

  member(id: number): Host {
    return this.members[id - 1]!;
  }

  /**
   * Finds a host by name, address, or `#id`. The name of a group (`shop` for `shop-1` and `shop-2`)
   * resolves to each of them in turn.
   */
  hostNamed(name: string): Host | null {
    const found = this.members.find(
      (host) => host.name === name || host.address === name || `#${host.id}` === name,
    );
    if (found !== undefined) return found;
    if (this.aliases.has(name)) return this.aliases.get(name)!;
    const group = this.members.filter((host) => host.programName === name);
    const turn = this.#turns.get(name) ?? 0;
    this.#turns.set(name, turn + 1);
    return group[turn % group.length] ?? null;
  }

  start(observers: readonly Observer[], hosts = this.members): void {
    this.attach(observers);
    this.bootAll(hosts);
  }

  /** Boots each host in an event of its own. */
  bootAll(hosts: readonly Host[]): void {
    for (const host of hosts) this.#bootLater(host, 0);
  }

  #bootLater(host: Host, delay: Micros): void {
    this.defer(delay, EventKind.Later, host.id, () => this.boot(host));
  }

  boot(host: Host): void {
    if (host.isAlive) return;
    // The promises of another program must settle first.
    if (this.#hasRun) {
      this.#bootLater(host, 0);
      return;
    }
    this.executed(EventKind.Boot, host.id, 0, host.boots);
    if (host.boots > 0) this.reportFault('start', msg`${host} starts`);
    this.earlyObserver?.onStart(host);
    host.start();
  }

  /**
   * Kills only the process if `how` is `kept`. Otherwise the machine loses power.
   */
  crash(host: Host, how: CrashFate): void {
    if (!host.isAlive) return;
    if (how === 'kept') host.kill();
    else host.powerOff(how);
  }

  // --- programs' own code

  /** Marks this machine's program as running. Its promises must settle before the next event. */
  enter(host: Host, thread = host.main): void {
    this.onEnter?.(host);
    this.#current = host;
    this.#hasRun = true;
    switchTo(thread);
  }

  /** Runs code of a program. */
  within(host: Host, run: () => void): void {
    this.enter(host);
    this.guard(run);
  }

  /** Runs code of the current program, and treats what it throws as an uncaught exception. */
  guard(run: () => void): void {
    try {
      notingThrow(run);
    } catch (thrown) {
      if (thrown instanceof Violation || thrown instanceof UserMistake) throw thrown;
      // A real server runs no code here, so the error is the simulator's.
      if (this.#current?.server) throw thrown;
      this.uncaught(thrown, 'uncaughtException');
    }
  }

  died(host: Host, thrown: unknown, isRejection = false): void {
    if (!host.isAlive) return;
    const limit = limitIn(thrown);
    const what = stackOf(thrown);
    if (limit === null && host.options.startup?.().isStarting) {
      const advice = compilerAdvice(thrown, this.plan.faults.length === 0);
      this.print(host, withProjectPaths(what), crashDetails(thrown, isRejection) + advice);
      host.options.startup().threw(thrown);
      this.exited(host, 1);
      return;
    }
    if (limit === null) {
      const message = msg`${host} ended by itself: ${withProjectPaths(withoutShimFrames(what))}${crashDetails(thrown, isRejection)}${compilerAdvice(thrown, false)}${diskErrorAdvice(host, thrown)}`;
      const crash = Object.assign(new Violation('ALIVE', message), { cause: thrown });
      if (this.survives?.(host, crash)) {
        this.#restartAfter(host, crash);
        return;
      }
      this.fail(crash);
    } else this.fail(new LimitReached(limit.message.replace('the program', host.name)));
    host.kill();
  }

  #restartAfter(host: Host, crash: Violation): void {
    this.print(host, withProjectPaths(stackOf(crash.cause)));
    host.options.startup?.().threw(crash.cause);
    host.options.startup?.().exits(1);
    host.kill();
    const known = identityText(crash.identity());
    const message = msg`${host} ends with the known crash ${known}, and is restarted`;
    this.reportFault('crash', message, 'inject', { members: [host.name] });
    if (host.isSupervised) this.#bootLater(host, RESTART_DELAY);
  }

  /** A program that cannot be loaded at its first start says nothing about faults. */
  failedToLoad(thread: ProgramThread, thrown: unknown): void {
    const host = this.#current!;
    const isFirst = host.boots === 1 && thread.worker === null && thread.isAlive;
    if (isFirst && isLoadError(thrown) && thread.process.listenerCount('uncaughtException') === 0) {
      this.fail(
        new UserMistake(`${host.name} cannot be loaded: ${withProjectPaths(thrown.message)}`),
      );
    } else this.uncaught(thrown, 'uncaughtException');
  }

  limit(message: string, isProbe: boolean): void {
    this.limits.set(message, isProbe && (this.limits.get(message) ?? true));
  }

  metRealWork(message: string): void {
    this.fail(new LimitReached(`${this.#current?.name} ${message}`));
  }

  /** Ends the run with this error before the next event. */
  fail(error: Error): void {
    if (this.tolerates?.(error) !== true) this.#failure ??= error;
  }

  exited(host: Host, code: number): void {
    this.reportFault('exit', msg`${host} ends with code ${code}`);
    host.options.startup?.().exits(code);
    host.kill();
    host.options.ended?.(code);
    if (!host.isSupervised) return;
    this.#bootLater(host, RESTART_DELAY);
  }

  /** Records a line of output. `details` comes from the simulator, and is not in the run's hash. */
  print(host: Host, line: string, details = ''): void {
    const printed = withSourceLines(line);
    this.choices.mix(hash64(printed).lo);
    const shown = printed + details;
    this.printed.push({ at: this.now, host: host.name, line: shown });
    this.earlyObserver?.onPrint(host, shown);
    this.onPrinted?.(host, printed);
  }

  onTcp(host: Host, connection: Connection, activity: TcpActivity): void {
    if (activity.type === 'wrote') {
      this.choices.mix(crc32c(activity.bytes));
      this.writtenBytes += activity.bytes.length;
    }
    for (const observer of this.tcpObservers) observer(host, connection, activity);
  }

  onUdp(host: Host, datagram: Datagram, activity: UdpActivity): void {
    if (activity.type === 'sent') this.choices.mix(crc32c(datagram.bytes));
    for (const observer of this.udpObservers) observer(host, datagram, activity);
  }

  // --- the driver

  override executed(kind: number, a: number, b: number, ordinal: number): void {
    this.earlyObserver?.onEvent({ kind, time: this.now, a, b, ordinal });
    super.executed(kind, a, b, ordinal);
  }

  protected override readonly eventsPerStep = 1;

  /** Processes events until a program runs; then the event loop has to turn (drive.ts). */
  override advance(wait: Wait): boolean | null {
    // Promises of the program that ran last have settled, and may have set timers.
    this.#current?.endIfIdle();
    this.#current?.arm();
    if (this.#failure !== null) throw this.#failure;
    this.#hasRun = false;
    for (;;) {
      const isMet = super.advance(wait);
      if (isMet !== null || this.#hasRun) return isMet;
    }
  }

  /** Handles an uncaught error: the program dies unless it has a handler for `event`. */
  uncaught(
    thrown: unknown,
    event: 'unhandledRejection' | 'uncaughtException',
    promise?: unknown,
  ): void {
    const host = this.#current;
    const thread = (running.scope as ProgramThread | null) ?? host?.main;
    if (host === null || !thread?.isAlive || thrown instanceof Exit) return;
    try {
      if (!thread.catches(event, thrown, promise))
        this.died(host, thrown, event === 'unhandledRejection');
    } catch (error) {
      if (!(error instanceof Exit)) this.died(host, error);
    }
  }

  /** Ends all programs after the run, without an event. */
  stop(): void {
    this.earlyObserver = null;
    this.tcpObservers.length = 0;
    this.udpObservers.length = 0;
    for (const host of this.members) host.release();
  }

  protected processFailed(_host: Host, thrown: unknown): void {
    throw thrown;
  }

  protected mixState(): void {}

  protected digestOf(): string | null {
    return null;
  }
}
