/**
 * Client processes. Each has one open operation at a time, which the production client's engine
 * submits (driver.ts). An operation ends as ok, fail (certainly no effect) or info (unknown for
 * ever). Arrival times are drawn in advance, so a slow answer reduces the load only by its own
 * delay.
 */

import { isFinal, type Outcome } from '../../../packages/client/src/engine/index.ts';
import { tryEncode } from '../../../packages/codec/src/index.ts';
import type { MemberId } from '../../../packages/core/src/index.ts';
import { refusalMessage } from '../../../packages/replica/src/index.ts';
import type { ClientHandlers, Engine } from '../engine/engine.ts';
import { CLIENT_BASE, type Loss, type Part } from '../engine/link.ts';
import { once } from '../engine/network.ts';
import type { Process } from '../engine/process.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import { type Completion, markOf } from '../engine/tally.ts';
import type { ClientOperation } from '../plan/observer.ts';
import { longestTimeout } from '../plan/settings.ts';
import { isSoloSeed } from '../plan/solo-seeds.ts';
import type { ChangesByIndex } from '../properties/watch-oracle.ts';
import { EventKind } from '../time/choices.ts';
import type { Stream } from '../time/random.ts';
import { msg, ref } from '../violations/text.ts';
import { violated } from '../violations/violation.ts';
import type { Invocation } from '../workloads/history.ts';
import type { Intent, Subject } from '../workloads/kv.ts';
import type { Client, Mutable } from './client.ts';
import type { Submission, Submitted } from './connection.ts';
import { ClientDriver, type DriverOptions } from './driver.ts';
import { sizeOf } from './flows.ts';
import { Invocations } from './invocations.ts';
import { LIVE_TIMER, LiveCalls } from './live-calls.ts';
import { Pace } from './pace.ts';
import { Watches } from './rules/watches.ts';

/**
 * The period of intermittent clients, in election timeouts. They are away for two thirds of it,
 * which is eight of their session timeouts.
 */
const ACTIVITY_PERIOD = 12;

/** The idle timeout of connections in ms, as in the production client. */
const IDLE = 30_000;

/** Shares (ppm) of a watcher's operations with which it ends a watch, and adds one. */
const WATCH_ENDS = 150_000;
const WATCH_ADDED = 200_000;
const MAX_WATCHES = 4;

/** The most bytes that an entry adds to the input of its operation. */
const ENVELOPE = 150;

/** The drawn traits of a client. Processes that share a client have the same ones. */
interface Traits {
  readonly hasSession: boolean;
  readonly isIntermittent: boolean;
  readonly isForeign: boolean;
  readonly isNewcomer: boolean;
  readonly isSticky: boolean;
}

/** A client of a drill, which begins an operation only when `next` is called. */
export interface PacedCaller {
  /** Begins an operation of the workload, unless one is open. */
  next(): void;
  operation(): ClientOperation | null;
}

export class Clients extends Invocations implements ClientHandlers {
  readonly #world: Engine<Process>;
  readonly #clients: Client[] = [];
  readonly #pace: Pace;
  /** Number of processes that share a client, as callers in one program do. */
  readonly #callers: number;
  readonly #bursts: number;
  readonly #watches: Watches;
  /** While the clients are frozen: the inputs that wait, and the function that thaws them. */
  #frozen: { readonly inputs: (() => void)[]; readonly thaw: () => void } | null = null;
  #retired = false;
  #fresh = 0;
  /** The client of the drill. Its operations are random, so they may be refused permanently. */
  #caller: Client | null = null;

  constructor(world: Engine<Process>, subject: Subject) {
    const { kind, clients, callers, rate, bursts = 0 } = world.plan.workload;
    super(world, subject, clients);
    this.#world = world;
    this.#bursts = bursts;
    this.#watches = new Watches();
    world.network.onClientLoss = (message, loss) =>
      this.#lost(message as Submission | Submitted, loss);
    world.network.sizeOfClientMessage = (message) => sizeOf(message as Submission | Submitted);
    // A schedule has its requests as steps.
    const active = kind !== 'none' && rate > 0 && world.plan.schedule === undefined;
    this.#pace = new Pace(world, clients, active ? rate : 0);
    this.#callers =
      callers ?? world.randomness.draw('client', 0).pick('callers', [1, 1, 2, clients]);
    for (let index = 0; active && index < clients; index += 1) this.#add(index, null);
  }

  start(): void {
    for (const client of this.#clients) this.#awaitNext(client);
  }

  #awaitNext(client: Client): void {
    const at = client.workload.nextAt?.();
    if (at === undefined) this.#pace.awaitArrival(client);
    else if (at === Infinity) this.#pace.silence(client);
    else this.#pace.wakeAt(client, at);
  }

  #add(index: number, core: readonly MemberId[] | null): Client {
    const { plan, randomness } = this.#world;
    const owner = core === null ? index - (index % this.#callers) : index;
    const drawn = (purpose: string, of: number, ppm: number): boolean =>
      core === null && randomness.stream(purpose, of).chance(ppm);
    const hasSession = !drawn('client.sessionless', owner, plan.workload.sessionless);
    const isIntermittent = drawn('client.visitor', owner, plan.workload.visitors ?? 0);
    // The first client always belongs to the cluster, or some runs would serve nobody.
    const isForeign = owner > 0 && drawn('client.stranger', owner, plan.workload.strangers ?? 0);
    const isNewcomer = owner > 0 && drawn('client.newcomer', owner, plan.workload.newcomers ?? 0);
    // The first client is never sticky, so that at least one can write.
    const isSticky = owner > 0 && drawn('client.sticky', owner, plan.workload.sticky ?? 0);
    const mayWrite = !isSticky || (plan.raft.forwardProposals && plan.raft.maxForwardHops > 0);
    const isReader = !mayWrite || drawn('client.reader', index, plan.workload.readers);
    const canWatch = index === owner && this.subject.canWatch === true;
    const isWatcher = canWatch && drawn('client.watcher', index, plan.workload.watchers ?? 0);
    const traits = { hasSession, isIntermittent, isForeign, isNewcomer, isSticky };
    const driver =
      this.#clients[owner]?.driver ??
      new ClientDriver(this.#world, index, this.#options(index, core, traits));
    // The last result must arrive, so the client must know all members. One machine alone has none.
    const mayFollow =
      this.subject.application !== undefined &&
      core === null &&
      !(isForeign || isNewcomer || isSticky || isSoloSeed(plan.seed));
    const own = mayFollow && index === owner ? new LiveCalls(this.#world, index, driver) : null;
    const live = this.#clients[owner]?.live ?? own;
    const client: Client = {
      index,
      workload: this.subject.client(plan, randomness, index, { hasSession, isReader, isWatcher }),
      driver,
      live,
      arrival: randomness.stream('client.arrival', index),
      operation: null,
      nextArrival: 0,
      activityPeriod: isIntermittent ? ACTIVITY_PERIOD * longestTimeout(plan) * 1000 : 0,
      watching: isWatcher ? randomness.stream('client.watch', index) : null,
      token: 0,
      process: index,
      core,
      queue: [],
    };
    this.#clients[index] = client;
    return client;
  }

  #options(index: number, core: readonly MemberId[] | null, traits: Traits): DriverOptions {
    const { hasSession, isIntermittent, isForeign, isNewcomer, isSticky } = traits;
    const { plan } = this.#world;
    const { timeout, sessionTimeout, duplicates } = plan.workload;
    const members = plan.members.map((_, position) => position + 1);
    const longest = longestTimeout(plan);
    const ofSession = Math.ceil(sessionTimeout / 1000);
    if (core === null) {
      const timeouts = { silence: Math.ceil(timeout / 1000), search: Infinity };
      const own = isIntermittent ? longest : ofSession;
      const session = hasSession ? own : null;
      const position = isSticky ? this.#stickyPosition(index) : index;
      const given = isNewcomer || isSticky ? [members[position % members.length]!] : members;
      const idle = isNewcomer ? longest : IDLE;
      return {
        members: given,
        ...timeouts,
        idle,
        sessionTimeout: session,
        duplicates,
        isForeign,
        isSticky,
      };
    }

    return {
      // List `core` first. Faults have ended only on those members, and the others do not answer.
      members: [...core, ...members.filter((id) => !core.includes(id))],
      silence: longest,
      // The client notices a silent member after half of `silence`, and then asks all others at
      // once.
      search: 0.9 * longest,
      // A session that expires within a round trip would be opened again and again.
      sessionTimeout: Math.max(longest, ofSession),
      idle: IDLE,
      duplicates: 0,
      isForeign,
      isSticky,
    };
  }

  /** Chooses the member of a sticky client. Most share one, so that their requests meet there. */
  #stickyPosition(index: number): number {
    const shared = this.#world.randomness.stream('client.home', 0).below(1000);
    return index % 4 === 3 ? shared + 1 : shared;
  }

  // --- inputs

  wake(index: number, token: number): void {
    const client = this.#clients[index]!;
    if (this.#frozen !== null && client.core === null) {
      this.#frozen.inputs.push(() => this.wake(index, token));
      return;
    }
    if (token < 0) {
      if (token === LIVE_TIMER) client.live!.wake();
      else if (this.#isActive(client)) client.driver.wake(token);
      return;
    }
    if (token !== client.token || this.#retired) return;
    // A fault that changes the request rate wakes clients early. Scripted calls must still wait.
    if ((client.workload.nextAt?.() ?? 0) > this.#world.now) {
      this.#awaitNext(client);
      return;
    }

    const id = this.operations.length + 1;
    this.#world.executed(EventKind.ClientInvoke, CLIENT_BASE + index, 0, id);
    const intent = client.workload.next(id);
    if (intent === null) this.#idle(client);
    else this.#invoke(client, intent);
    if (client.watching !== null) this.#watch(client, client.watching);
    if (client.live !== null && intent?.readOnly && intent.isChecked) this.#offer(client, intent);
    if (this.#bursts > 0 && client.arrival.chance(this.#bursts)) this.#burst(client);
    client.driver.turn();
  }

  /** Begins an operation for each idle caller of this client, so that they share a request. */
  #burst({ driver }: Client): void {
    for (const other of this.#clients.filter((one) => one.driver === driver)) {
      if (other.operation !== null || (other.workload.nextAt?.() ?? 0) > this.#world.now) continue;
      const id = this.operations.length + 1;
      this.#world.executed(EventKind.ClientInvoke, CLIENT_BASE + other.index, 0, id);
      const intent = other.workload.next(id);
      if (intent === null) continue;
      this.#pace.silence(other);
      this.#invoke(other, intent);
    }
  }

  /** Each read of a live query is an operation of a process of its own. */
  #offer({ index, driver, live }: Client, drawn: Intent): void {
    const port = live!.portFor((query, onSettled) => {
      const ask = { type: 'query', mode: 'linearizable', query } as const;
      const intent = { ...drawn, mode: ask.mode, ask };
      const operation = this.invoked({ client: index, process: this.tally.newProcess(), intent });
      return driver.ask(operation, ask, Infinity, (outcome) => {
        if (!outcome.ok) this.#end(operation, 'fail', 0, undefined);
        else this.#end(operation, 'ok', outcome.index, this.subject.outputOf(drawn, outcome.value));
        onSettled(outcome);
      });
    });
    const ask = this.subject.askFor(drawn);
    if (ask.type === 'query') this.subject.application!.offer(index, ask.query, port);
  }

  get hasLiveQueries(): boolean {
    return this.#clients.some(({ live }) => live?.isUsed);
  }

  /** On a link that is healed, a frame may overtake an earlier one of its connection. */
  onLiveness(core: readonly MemberId[]): void {
    for (const { index, driver, live } of this.#clients) {
      if (index % this.#callers === 0 && live?.isUsed) driver.disconnect(core);
    }
  }

  #watch({ index, driver }: Client, watching: Stream): void {
    if (driver.watches > 0 && watching.chance(WATCH_ENDS))
      driver.endWatch(watching.below(driver.watches));
    if (driver.watches >= MAX_WATCHES) return;
    if (driver.watches > 0 && !watching.chance(WATCH_ADDED)) return;
    const { ask, onSettled } = this.#watches.begin(index, watching);
    driver.watch(ask, this.#timeout(), onSettled);
  }

  /** Checks the watches of all clients against the changes of each entry. */
  checkWatches(changes: ChangesByIndex): void {
    this.#watches.check(changes);
  }

  answered(index: number, submitted: Submitted): void {
    const client = this.#clients[index]!;
    if (this.#frozen !== null && client.core === null)
      this.#frozen.inputs.push(() => this.answered(index, submitted));
    else if (this.#isActive(client)) client.driver.answered(submitted);
  }

  arriving(index: number, { message, bytes }: Part): void {
    const client = this.#clients[index]!;
    const isFrozen = this.#frozen !== null && client.core === null;
    if (!isFrozen && this.#isActive(client)) client.driver.arriving(message as Submitted, bytes);
  }

  /** Freezes the clients. Returns a function that resumes them, or undefined if already frozen. */
  freeze(forgetsConnections: boolean): (() => void) | undefined {
    if (this.#frozen !== null || this.#retired) return undefined;
    const frozenAt = this.#world.now;
    const ordinary = this.#clients.filter(({ core }) => core === null);
    const drivers = new Set(ordinary.map(({ driver }) => driver));
    if (forgetsConnections) for (const driver of drivers) driver.forgetConnections();
    const inputs: (() => void)[] = [];
    const thaw = once(() => {
      this.#frozen = null;
      for (const driver of drivers) driver.thaw(frozenAt);
      for (const input of inputs) input();
      for (const driver of drivers) driver.turn();
    });
    this.#frozen = { inputs, thaw };
    return thaw;
  }

  /** Whether a client still runs. After the safety phase it only finishes its open operations. */
  #isActive({ driver, live }: Client): boolean {
    if (driver === this.#caller?.driver) return true;
    return driver.isBusy || !this.#retired || live?.isUsed === true;
  }

  /** Breaks the connection of a lost frame. The client is notified, unless the link is blocked. */
  #lost(message: Submission | Submitted, loss: Loss): void {
    const submission = 'submission' in message ? message.submission : message;
    const { connection, client } = submission;
    if (connection === null || connection.isBroken) return;
    connection.isBroken = true;
    if (loss !== 'blocked') this.#clients[client]!.driver.lost(connection);
  }

  /** Sets the rate, in ppm of the planned one; returns a function that restores it. */
  tune(ratePpm: number): () => void {
    return this.#pace.tune(ratePpm, () => {
      if (this.#retired) return [];
      return this.#clients.filter(({ operation, core }) => operation === null && core === null);
    });
  }

  /** Starts no more operations; open ones continue until they end, and live queries go on. */
  retire(): void {
    this.#frozen?.thaw();
    this.#retired = true;
    for (const { index, driver, live } of this.#clients) {
      if (index % this.#callers === 0 && !live?.isUsed) driver.close();
    }
  }

  // --- operations

  #invoke(client: Client, intent: Intent): void {
    const { index, process } = client;
    client.operation = this.invoked({ client: index, process, intent });
    this.#ask(client, client.operation);
  }

  /** The time in ms after which an ordinary client gives up. */
  #timeout(): number {
    const { timeout, retries } = this.#world.plan.workload;
    return Math.ceil((timeout * (retries + 1)) / 1000);
  }

  #ask(client: Client, operation: Invocation): void {
    const within = client.core === null ? this.#timeout() : Infinity;
    const ask = this.subject.askFor(operation.intent);
    client.driver.ask(operation, ask, within, (outcome) => this.#settled(client, outcome));
  }

  #settled(client: Client, outcome: Outcome): void {
    const operation = client.operation!;
    const { isForeign } = client.driver;
    if (
      isForeign ? outcome.ok || outcome.outcome === 'unknown' : !outcome.ok && isFinal(outcome.code)
    ) {
      const who = isForeign ? 'a client of another cluster' : 'a client of this cluster';
      const how = outcome.ok ? 'was served' : `failed with ${outcome.code}`;
      throw violated('S23.outcome', msg`${ref.operation(operation.id)} of ${who} ${how}`);
    }
    if (outcome.ok) {
      const output = this.subject.outputOf(operation.intent, outcome.value);
      this.#complete(client, 'ok', outcome.index, output);
      return;
    }

    const { code } = outcome;
    if (operation.readOnly && outcome.outcome === 'unknown') {
      throw violated(
        'S23.outcome',
        msg`a ${ref.operation(operation.id, 'read')} ended with an unknown outcome (${code}), although a read cannot have had an effect`,
      );
    }
    if (code === 'BAD_REQUEST' || code === 'MACHINE_ERROR') {
      const asked = `a client's ${operation.f} ${JSON.stringify(operation.input)} was refused`;
      const isUserMachine = this.#world.plan.workload.kind === 'own';
      throw isUserMachine
        ? new UserMistake(`${asked}: ${outcome.reason || refusalMessage(code)}`)
        : new Error(asked);
    }

    if (code === 'ENTRY_TOO_LARGE' && outcome.outcome === 'not applied') this.#checkSize(operation);
    if (client.core !== null && client !== this.#caller) this.#ask(client, operation);
    else this.#complete(client, outcome.outcome === 'unknown' ? 'info' : 'fail', 0, undefined);
  }

  /**
   * A small command must not be refused as too large because it shared a request with a large one.
   */
  #checkSize({ id, input }: Invocation): void {
    const encoded = tryEncode(input);
    const bytes = encoded.ok ? encoded.bytes.length : Infinity;
    const { raft, workload } = this.#world.plan;
    const { maxEntryBytes } = raft;
    const isKnown = workload.kind === 'kv' || workload.kind === 'register';
    if (!isKnown || bytes + ENVELOPE > maxEntryBytes) return;
    throw violated(
      'S23.outcome',
      msg`${ref.operation(id)} has only ${bytes} bytes, but was refused as larger than the limit of ${maxEntryBytes} bytes`,
    );
  }

  #complete(client: Client, outcome: Completion, index: number, output: unknown): void {
    const operation = client.operation!;
    this.#end(operation, outcome, index, output);
    if (outcome === 'ok') client.workload.learn(operation.f, operation.input, output);
    else if (outcome === 'info') client.process = this.tally.newProcess();
    this.#idle(client);
  }

  #end(operation: Mutable<Invocation>, outcome: Completion, index: number, output: unknown): void {
    this.ended(operation, outcome, index, output);
    this.#world.choices.mix(markOf(operation.id, outcome));
    this.#world.choices.mix(index | 0);
    for (const observer of this.#world.observers.complete) observer.onComplete(operation);
  }

  #idle(client: Client): void {
    client.operation = null;
    if (client.core !== null) this.#askNext(client);
    else if (!this.#retired) this.#awaitNext(client);
  }

  // The methods below serve the liveness check at the end of a run (liveness.ts). It ends all
  // faults on a majority of the members, `core`. Its clients ask only those members, and never give
  // up.

  submitFresh(core: readonly MemberId[], first: MemberId): ClientOperation {
    const id = this.operations.length + 1;
    this.#assign(core, first, [this.subject.fresh(id)]);
    return this.operations[id - 1] as Invocation;
  }

  /** Starts reading these keys. Returns a function that gives the number of remaining reads. */
  readBack(core: readonly MemberId[], first: MemberId, keys: readonly string[]): () => number {
    const reads = this.subject.readsBack(this.operations);
    const queue = keys.map((key) => reads.get(key)!);
    const client = this.#assign(core, first, queue);
    return () => client.queue.length + (client.operation === null ? 0 : 1);
  }

  /** Starts operations of the workload. Returns a function that tells whether all have ended. */
  submitDrawn(core: readonly MemberId[], count: number): () => boolean {
    const client = this.#assign(core, core[0]!, Array<null>(count).fill(null));
    return () => client.operation === null;
  }

  addCaller(members: readonly MemberId[], mayWrite: boolean): PacedCaller {
    const world = this.#world;
    const client = this.#assign(members, members[0]!, []);
    this.#caller = client;
    let linked = 0;
    const next = (): void => {
      for (; linked < world.members.length; linked += 1)
        world.network.addClient(client.index, linked + 1);
      if (client.operation !== null || world.plan.workload.clients === 0) return;
      const intent = client.workload.next(this.operations.length + 1);
      // A status request is skipped, since it might go to a member that was removed.
      if (intent === null || this.subject.askFor(intent).type === 'status') return;
      if (!mayWrite && !intent.readOnly) return;
      client.queue.push(intent);
      this.#askNext(client);
      client.driver.turn();
    };
    return { next, operation: () => client.operation };
  }

  /** Returns the latest query that was answered, if there is one. */
  validQuery(): unknown {
    const read = this.operations.findLast(
      ({ readOnly, outcome, intent }) => readOnly && intent.isChecked && outcome === 'ok',
    );
    const ask = read && this.subject.askFor(read.intent);
    return ask?.type === 'query' ? ask.query : undefined;
  }

  /** Names of the reads that show the results of the run's writes, in the order of first use. */
  writtenKeys(): readonly string[] {
    return [...this.subject.readsBack(this.operations).keys()];
  }

  #assign(core: readonly MemberId[], first: MemberId, queue: Client['queue']): Client {
    const index = this.#world.plan.workload.clients + this.#fresh;
    this.#fresh += 1;
    for (const id of core) this.#world.network.addClient(index, id);
    const client = this.#add(index, [first, ...core.filter((id) => id !== first)]);
    client.process = this.tally.newProcess();
    client.queue.push(...queue);
    this.#askNext(client);
    client.driver.turn();
    return client;
  }

  #askNext(client: Client): void {
    const intent = client.queue.shift();
    if (intent === undefined) return;
    const id = this.operations.length + 1;
    this.#world.executed(EventKind.ClientInvoke, CLIENT_BASE + client.index, 0, id);
    this.#invoke(client, intent ?? client.workload.next(id)!);
  }
}
