/**
 * Follows each start of a user's program: whether it is ready for clients, and whether it has come
 * up at all. Until then, an error ends only that start, and the supervisor tries again.
 */
import { stripVTControlCharacters } from 'node:util';
import type { Micros } from '../../../../sim/src/index.ts';
import type { Readiness } from '../define.ts';
import { isLoopback } from '../kernel/ports.ts';
import { withoutShimFrames } from '../loader/stack-traces.ts';
import type { Host } from './host.ts';
import { probeHttp } from './http-probe.ts';
import type { ProgramWorld } from './world.ts';

/** A program that has not listened by then is taken for one that never does. */
export const LISTENS_WITHIN: Micros = 30_000_000;
/** A program that has bound a UDP port is given this long to listen on TCP as well. */
const TCP_WITHIN: Micros = 5_000_000;
/** Where nothing else shows it, a program has come up if it outlives its first answer by this. */
const SURVIVES: Micros = 1_000_000;

export class Startup {
  readonly host: Host;
  readonly ready: Readiness | undefined;
  /** The time that its first successful start took. Null before that. */
  took: Micros | null = null;
  /** Whether any start has listened, or has met the option `ready`. */
  serves = false;
  /** How its latest start ended, unless one has come up since. */
  failure: string | null = null;
  /** The exception behind `failure`, if there is one. */
  thrown: unknown;
  /** The code of its latest exit, and what it had printed last. */
  lastExit = '';
  /** The number of starts that have failed. */
  failures = 0;
  /** Whether another host has ever connected to this program, or sent it a datagram. */
  hasAccepted = false;
  readonly #world: ProgramWorld;
  /** The host's boot count at the time when `thrown` ended the program. */
  #threwIn = 0;
  #start = { boot: 0, at: 0, lines: 0, isReady: false, isHealthy: false };
  #answeredAt: Micros | null = null;
  #hasDialed = false;
  #hasWorked = false;
  #hasFinished = false;
  #servesTcp = false;

  constructor(world: ProgramWorld, host: Host, ready: Readiness | undefined) {
    this.#world = world;
    this.host = host;
    this.ready = ready;
    world.tcpObservers.push((at, { id, peer }, { type }) => {
      if (at !== host || peer === host.id) return;
      this.#follow();
      this.hasAccepted ||= type === 'accepted';
      this.#hasDialed ||= type === 'dialed';
      if (type === 'read' && id % 2 === 0) this.#answeredAt ??= world.now;
    });
    world.udpObservers.push((at, { source }, { type }) => {
      if (at !== host || type !== 'read' || source.address === host.address) return;
      this.hasAccepted ||=
        !isLoopback(source.address) ||
        (world.sharedLocalhost !== null && !host.udp.isBound(source));
    });
  }

  /** Whether its current start listens, or has met the option `ready`. */
  get isReady(): boolean {
    return this.host.isAlive && this.#start.isReady && this.#start.boot === this.host.boots;
  }

  /** Whether clients and faults should still wait for it. */
  get isAwaited(): boolean {
    if (this.ready === false || this.serves) return false;
    if (this.ready !== undefined || this.failure !== null) return true;
    if (this.#hasFinished || this.#world.now >= LISTENS_WITHIN) return false;
    const { main } = this.host;
    return main === null || main.usesNetwork || (main.topLevel === 'running' && !this.#hasWorked);
  }

  /** Whether it was given all the time to listen, and did not. */
  get wasAwaitedInVain(): boolean {
    return this.ready === undefined && !this.serves && this.#world.now >= LISTENS_WITHIN;
  }

  /** Whether an error belongs to start-up. One in a callback of a ready program does not. */
  get isStarting(): boolean {
    this.#follow();
    return !this.#hasComeUp() && (!this.isReady || this.host.main!.topLevel === 'threw');
  }

  #hasComeUp(): boolean {
    const { isAlive, main } = this.host;
    if (!isAlive || ((this.serves || this.ready) && !this.isReady)) return false;
    if (this.isReady && main!.topLevel === 'finished') return true;
    const { now } = this.#world;
    const age = now - this.#start.at;
    if (!main!.usesNetwork && !this.#hasDialed) return age >= SURVIVES;
    return age >= LISTENS_WITHIN || now - (this.#answeredAt ?? Infinity) >= SURVIVES;
  }

  /** Must be called once the promises of each event have settled. */
  update(): void {
    this.#follow();
    const start = this.#start;
    if (!start.isReady && this.host.isAlive && this.#meetsCondition()) {
      start.isReady = true;
      this.serves = true;
      this.took ??= this.#world.now - start.at;
    }
    if (this.failure !== null && this.#hasComeUp()) this.failure = null;
  }

  #follow(): void {
    const { host, ready } = this;
    if (this.#start.boot === host.boots) return;
    const { now, printed } = this.#world;
    const lines = printed.findLastIndex(({ at }) => at < now) + 1;
    const start = { boot: host.boots, at: now, lines, isReady: false, isHealthy: false };
    this.#start = start;
    this.#answeredAt = null;
    this.#hasDialed = false;
    if (!ready || ready.path === undefined) return;
    probeHttp(host, ready.port ?? 80, ready.path, () => {
      start.isHealthy = true;
    });
  }

  #meetsCondition(): boolean {
    const { port, path, log } = this.ready || {};
    if (path !== undefined && !this.#start.isHealthy) return false;
    if (log === undefined) return port === undefined ? this.#listens() : this.host.listens(port);
    return (port === undefined || this.host.listens(port)) && this.#hasPrinted(log);
  }

  /**
   * Whether the program is listening. A UDP port alone may not count at once, since a service can
   * gossip over UDP for a while before it accepts requests over TCP.
   */
  #listens(): boolean {
    const { tcp, udp, main } = this.host;
    this.#servesTcp ||= tcp.listens();
    if (this.#servesTcp) return tcp.listens();
    const hasWaited = this.serves || this.#world.now - this.#start.at >= TCP_WITHIN;
    return udp.listens() && (hasWaited || !main!.usesTcp);
  }

  /** Stays at the line that matches, so that no other one is searched twice. */
  #hasPrinted(log: string | RegExp): boolean {
    const { printed } = this.#world;
    for (const start = this.#start; start.lines < printed.length; start.lines += 1) {
      const { host, line } = printed[start.lines]!;
      if (host !== this.host.name) continue;
      const text = stripVTControlCharacters(line);
      if (typeof log === 'string' ? text.includes(log) : text.search(log) >= 0) return true;
    }
    return false;
  }

  /** The program has called `operation` or `expose`. */
  worked(): void {
    this.#hasWorked = true;
  }

  /** Records the uncaught exception that is about to end the program. */
  threw(thrown: unknown): void {
    this.#threwIn = this.host.boots;
    this.thrown = thrown;
  }

  /** The program is about to exit. */
  exits(code: number): void {
    this.#follow();
    const { at } = this.#start;
    const last = this.#world.printed.findLast((one) => one.host === this.host.name && one.at >= at);
    const line = last && withoutShimFrames(stripVTControlCharacters(last.line));
    this.lastExit = line === undefined ? `code ${code}` : `code ${code}: ${line}`;
    if (code === 0) {
      this.#hasFinished = true;
      this.failure = null;
    } else if (this.#hasComeUp()) this.failure = null;
    else if (!this.host.wasTerminated) {
      if (this.#threwIn !== this.host.boots) this.thrown = undefined;
      this.failure = line ?? `it ends with code ${code}`;
      this.failures += 1;
    }
  }
}
