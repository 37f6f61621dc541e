/**
 * The clients of a protocol. Each has one open operation at a time. After a refusal it tries
 * another member. After a timeout it retries if that is allowed; otherwise the outcome remains
 * unknown. There are no sessions: a protocol recognises a retry by the operation number.
 */

import type { Operation } from '../../../packages/check/src/index.ts';
import type { Mutable } from '../clients/client.ts';
import { Pace } from '../clients/pace.ts';
import type { ClientHandlers } from '../engine/engine.ts';
import { CLIENT_BASE } from '../engine/link.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import { type Completion, markOf, type OperationCounts, Tally } from '../engine/tally.ts';
import { askInMix } from '../machine/in-mix.ts';
import { runUserCode } from '../machine/system.ts';
import { EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import type { Stream } from '../time/random.ts';
import { frozen } from '../values/copy.ts';
import { WorkloadDraw } from '../workloads/user-workload.ts';
import { asReceived, MAX_VALUE_BYTES, seal, tooLarge } from './carried.ts';
import { ClientNumbers, clientName } from './client-numbers.ts';
import type { Invocation } from './early-observer.ts';
import { bytesOf } from './effects.ts';
import { ProtocolIds } from './id-libraries.ts';
import type { Answered, Submission } from './member.ts';
import type { ProtocolClient, ProtocolOperation } from './protocol.ts';
import type { ProtocolWorld } from './world.ts';

/** A client of the user's workload. */
export interface WorkloadClient {
  readonly index: number;
  readonly draw: WorkloadDraw;
  /** The user's workload object for this client. Null until the client's first operation. */
  user: ProtocolClient | null;
}

/**
 * The requests per second of the clients that test recovery. They are added when a schedule (an
 * explicit list of steps) ends all faults with its `heal` step.
 */
const RATE_AFTER_SCHEDULE = 40;
/**
 * Workloads use `draw.id` as a unique value. The clients that are added after a schedule skip this
 * many ids, since a shrunk schedule's inputs may still contain ids from the longer original run.
 */
const IDS_OF_SCHEDULE = 10_000;

interface Client extends WorkloadClient {
  readonly arrival: Stream;
  readonly choice: Stream;
  operation: Mutable<Invocation> | null;
  asked: ProtocolOperation | null;
  /** The id of the member it asks. */
  target: number;
  attempt: number;
  /** Number of attempts whose outcome is unknown. */
  timeouts: number;
  giveUpAt: Micros;
  /** True between two attempts. */
  backingOff: boolean;
  nextArrival: Micros;
  token: number;
  /** The process in the history. A process must not continue after an unknown outcome. */
  process: number;
  /** The name under which this client sent its last operation. */
  name: string | null;
}

export class ProtocolClients implements ClientHandlers {
  readonly #world: ProtocolWorld;
  readonly #clients = new Map<number, Client>();
  readonly #operations: Mutable<Invocation>[] = [];
  #pace: Pace;
  readonly #tally: Tally;
  /** The keys of all operations that the workload has returned. */
  readonly keys = new Set<string>();
  #retired = false;
  #roaming: number;
  readonly #numbers: ClientNumbers;
  /** The highest index among the clients that have begun an operation. */
  #lastIndex = -1;
  /**
   * The first process number that clients added after a schedule use in the history of operations.
   * Lower numbers belong to the schedule's own operations.
   */
  #firstProcess = 0;
  #skippedIds = 0;
  /**
   * False once a workload may depend on a client's identity, so that clients cannot be replaced.
   */
  areReplaceable = true;

  constructor(world: ProtocolWorld) {
    this.#world = world;
    const { clients, rate, roaming = 0 } = world.plan.workload;
    this.#roaming = roaming;
    this.#pace = new Pace(world, clients, rate);
    this.#tally = new Tally(clients);
    this.#numbers = new ClientNumbers(world.randomness, world.date, world.members.length);
    const hasLoad = rate > 0 && world.protocol.workload !== undefined;
    for (let index = 0; hasLoad && index < clients; index += 1) this.#add(index);
  }

  get counts(): OperationCounts {
    return this.#tally.counts;
  }

  get operations(): readonly Invocation[] {
    return this.#operations;
  }

  #add(index: number): Client {
    const { randomness, plan, members } = this.#world;
    const choice = randomness.stream('client.choice', index);
    const client: Client = {
      index,
      draw: new WorkloadDraw(randomness.stream('client.own', index), index, plan.workload),
      arrival: randomness.stream('client.arrival', index),
      choice,
      user: null,
      operation: null,
      asked: null,
      target: 1 + choice.below(members.length),
      attempt: 0,
      timeouts: 0,
      giveUpAt: Infinity,
      backingOff: false,
      nextArrival: 0,
      token: 0,
      process: index,
      name: null,
    };
    this.#clients.set(index, client);
    return client;
  }

  start(): void {
    for (const client of this.#clients.values()) this.#idle(client);
  }

  /**
   * Adds the clients that test recovery once a schedule's `heal` step has ended all faults. There
   * is at least one for each member.
   */
  addAfterSchedule(): void {
    const { members, network } = this.#world;
    const count = Math.max(4, members.length);
    this.#pace = new Pace(this.#world, count, RATE_AFTER_SCHEDULE);
    this.#firstProcess = this.#operations.length;
    this.#skippedIds = IDS_OF_SCHEDULE;
    for (let n = 0; n < count; n += 1) {
      const client = this.#add(this.#lastIndex + 1 + n);
      client.target = 1 + (n % members.length);
      client.process = this.#newProcess();
      for (const { id } of members) network.addClient(client.index, id);
    }
  }

  /** Returns the operations that were answered, and the writes that may have taken effect. */
  history(): Operation[] {
    return this.#operations
      .filter(({ outcome, readOnly }) => outcome === 'ok' || (outcome !== 'fail' && !readOnly))
      .map(({ process, f, input, output, outcome, invoked, returned }) => ({
        process,
        f,
        input,
        output: outcome === 'ok' ? (output ?? null) : undefined,
        invoked,
        returned: outcome === 'ok' ? returned : Infinity,
      }));
  }

  /** Whether an operation that began at or after `since` has been answered. */
  answeredSince(since: Micros): boolean {
    // Skip the schedule's operations: they precede `heal`, even if they have the same timestamp.
    for (let n = this.#operations.length - 1; n >= this.#firstProcess; n -= 1) {
      const { invokedAt, outcome } = this.#operations[n] as Invocation;
      if (invokedAt < since) return false;
      if (outcome === 'ok') return true;
    }
    return false;
  }

  /** Counts the open operations at the end of a run. */
  finish(): void {
    this.#tally.finish(this.#operations);
  }

  // --- timing

  wake(index: number, token: number): void {
    const client = this.#clients.get(index)!;
    if (token !== client.token) return;

    const world = this.#world;
    const endpoint = CLIENT_BASE + index;
    if (client.operation === null) {
      world.executed(EventKind.ClientInvoke, endpoint, 0, this.#operations.length + 1);
      this.#begin(client);
    } else if (client.backingOff) {
      world.executed(EventKind.ClientInvoke, endpoint, client.target, client.attempt);
      this.#submit(client);
    } else {
      world.executed(EventKind.ClientTimeout, endpoint, client.target, client.attempt);
      this.#timedOut(client);
    }
  }

  #idle(client: Client): void {
    client.operation = null;
    client.asked = null;
    if (this.#retired) this.#pace.silence(client);
    else this.#pace.awaitArrival(client);
  }

  /** Sets the rate, in ppm of the planned one; returns a function that restores it. */
  tune(ratePpm: number): () => void {
    return this.#pace.tune(ratePpm, () =>
      [...this.#clients.values()].filter(({ operation }) => operation === null),
    );
  }

  // --- operations

  #begin(client: Client): void {
    const { timeout, retries } = this.#world.plan.workload;
    const { id, asked } = this.draw(client);
    client.asked = asked;
    client.attempt = 0;
    client.timeouts = 0;
    client.giveUpAt = this.#world.now + timeout * (retries + 2);
    if (asked.to !== undefined) client.target = this.idOf(asked.to, asked.f);
    else if (this.#roaming > 0 && client.choice.chance(this.#roaming)) {
      client.target = 1 + client.choice.below(this.#world.members.length);
    }

    const name = clientName(client.index, id);
    if (name !== (client.name ?? name)) client.process = this.#newProcess();
    client.name = name;
    client.operation = this.invoke(asked, id, client);
    this.#submit(client);
  }

  /** Adds an operation to the history, and shows it to the rules. */
  invoke(
    asked: ProtocolOperation,
    id: number,
    client: Pick<Client, 'index' | 'process'>,
  ): Mutable<Invocation> {
    const readOnly = asked.readOnly === true;
    const operation: Mutable<Invocation> = {
      id,
      client: clientName(client.index, id),
      process: client.process,
      f: asked.f,
      input: asReceived(frozen(asked.input ?? null)),
      readOnly,
      retry: asked.retry === true,
      invokedAt: this.#world.now,
      invoked: this.#tally.begin(),
      returned: Infinity,
      outcome: 'open',
      output: undefined,
    };

    this.#operations.push(operation);
    this.#numbers.onInvoke(client.index, id);
    this.#lastIndex = Math.max(this.#lastIndex, client.index);
    this.#world.earlyObserver?.onInvoke(operation);
    this.#world.checked({ type: 'invoke', operation });
    return operation;
  }

  complete(operation: Mutable<Invocation>, outcome: Completion, output: unknown): void {
    const world = this.#world;
    operation.output = output;
    this.#tally.end(operation, outcome);
    world.choices.mix(markOf(operation.id, outcome));
    world.earlyObserver?.onComplete(operation);
    world.checked({ type: 'complete', operation });
  }

  /**
   * Asks the workload for the client's next operation, and gives it an id. The caller must then
   * start the operation with `invoke`.
   */
  draw(client: WorkloadClient): { readonly id: number; readonly asked: ProtocolOperation } {
    client.draw.id = this.#skippedIds + this.#operations.length + 1;
    const asked = this.#next(client);
    // Never replace a client that keeps state or knows its own index: it might hold a lock.
    const mayLeave =
      client.user!.learn === undefined &&
      !client.draw.isIdentified &&
      this.#world.protocol.workload!.length === 0;
    this.areReplaceable &&= mayLeave;
    return { id: this.#numbers.next(client.index, mayLeave), asked };
  }

  learn({ user }: WorkloadClient, { f, input = null }: ProtocolOperation, output: unknown): void {
    if (user?.learn !== undefined)
      runUserCode("the workload's learn()", () => user.learn!({ f, input }, output));
  }

  #next(client: WorkloadClient): ProtocolOperation {
    const { protocol } = this.#world;
    return runUserCode("the workload's next()", () => {
      client.user ??= protocol.workload!(client.index);
      const asked = new ProtocolIds(client.draw).during(Math.floor(this.#world.now / 1000), () =>
        askInMix(client.draw, () => client.user!.next(client.draw)),
      );
      if (typeof asked?.f !== 'string') {
        throw new UserMistake(
          "the workload's next() must return an operation: { f: 'write', input: ... }",
        );
      }
      const input = asked.input ?? null;
      const bytes = seal(input) <= MAX_VALUE_BYTES ? 0 : bytesOf('the input of', asked.f, input);
      if (bytes > MAX_VALUE_BYTES)
        throw new UserMistake(tooLarge(`the input of ${asked.f}`, bytes));
      for (const key of Object.keys(asked)) this.keys.add(key);
      return asked;
    });
  }

  idOf(name: string, f: string): number {
    const { names } = this.#world;
    const position = names.indexOf(name);
    if (position >= 0) return position + 1;
    throw new UserMistake(
      `${f} is addressed to ${name}, which is not a member; use one of ${names.join(', ')}`,
    );
  }

  #submit(client: Client): void {
    const { id, f, input } = client.operation as Invocation;
    client.backingOff = false;
    client.attempt += 1;
    const { index, attempt } = client;
    const submission: Submission = { client: index, operation: id, attempt, f, input };
    this.#world.network.sendRequest(index, client.target, submission);
    this.#pace.wakeAt(client, this.#world.now + this.#world.plan.workload.timeout);
  }

  answered(index: number, answered: unknown): void {
    const client = this.#clients.get(index);
    const { submission, reply } = answered as Answered;
    // Ignore answers to operations that have already ended, including those of a schedule.
    if (client === undefined || submission.operation !== client.operation?.id) return;
    if ('output' in reply) {
      this.#complete(client, 'ok', reply.output);
    } else if (submission.attempt === client.attempt && !client.backingOff) {
      if ('unknown' in reply) this.#timedOut(client);
      else this.#refused(client, reply.ask);
    }
  }

  /** Handles a refusal: the attempt had no effect and never will. */
  #refused(client: Client, ask: string | undefined): void {
    // Without retries, it is the next operation that asks another member.
    const hinted = ask === undefined ? -1 : this.#world.names.indexOf(ask);
    client.target = hinted >= 0 ? hinted + 1 : this.#otherMember(client);
    if (this.#isOutOfRetries(client, client.attempt)) this.#giveUp(client);
    else this.#backOff(client, client.choice.between(5_000, 50_000));
  }

  /** Handles a timeout or the reply `unknown`: the attempt may have taken effect, or still may. */
  #timedOut(client: Client): void {
    client.timeouts += 1;
    const { readOnly, retry } = client.asked!;
    const mayRepeat = readOnly === true || retry === true;
    const isOutOfRetries = this.#isOutOfRetries(client, client.timeouts);
    client.target = this.#otherMember(client);
    if (mayRepeat && !isOutOfRetries) this.#backOff(client, client.choice.below(20_000));
    else this.#giveUp(client);
  }

  #backOff(client: Client, wait: Micros): void {
    client.backingOff = true;
    this.#pace.wakeAt(client, this.#world.now + wait);
  }

  #isOutOfRetries({ giveUpAt }: Client, attempts: number): boolean {
    return attempts > this.#world.plan.workload.retries || this.#world.now >= giveUpAt;
  }

  /**
   * Gives up all open operations and starts new ones, to test the cluster after everything was
   * healed.
   */
  renew(): void {
    this.#pace.reset();
    this.#roaming = 0;
    for (const client of this.#clients.values()) client.nextArrival = this.#world.now;
    this.#giveUpAll();
  }

  /** Gives up all open operations, and starts no more. */
  retire(): void {
    this.#retired = true;
    this.#giveUpAll();
  }

  #giveUpAll(): void {
    for (const client of this.#clients.values()) {
      if (client.operation === null) this.#idle(client);
      else {
        client.timeouts += 1;
        this.#giveUp(client);
      }
    }
  }

  #giveUp(client: Client): void {
    const { readOnly } = client.operation as Invocation;
    this.#complete(client, readOnly || client.timeouts === 0 ? 'fail' : 'info', undefined);
  }

  #complete(client: Client, outcome: Completion, output: unknown): void {
    const operation = client.operation!;
    if (outcome === 'ok') this.learn(client, client.asked!, output);
    else if (outcome === 'info') client.process = this.#newProcess();

    this.complete(operation, outcome, output);
    this.#idle(client);
  }

  #newProcess(): number {
    return this.#firstProcess + this.#tally.newProcess();
  }

  #otherMember({ target, choice }: Client): number {
    const { length } = this.#world.members;
    if (length === 1) return 1;
    const other = 1 + choice.below(length - 1);
    return other < target ? other : other + 1;
  }
}
