/**
 * One simulated member of a protocol: a process (engine/process.ts) that runs the user's code,
 * passes inputs to it and executes its effects: messages, writes, replies, the next deadline. It
 * makes no decisions; an error thrown by the user's code is a finding about it.
 */

import type { Flight } from '../engine/link.ts';
import { Process } from '../engine/process.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import type { Waiting } from '../engine/turn.ts';
import type { MemberView } from '../plan/observer.ts';
import { EventKind } from '../time/choices.ts';
import type { Clock, Micros } from '../time/clock.ts';
import type { Stream } from '../time/random.ts';
import { msg } from '../violations/text.ts';
import { type Violation, violated } from '../violations/violation.ts';
import { WorkloadDraw } from '../workloads/user-workload.ts';
import { asReceived, MAX_VALUE_BYTES } from './carried.ts';
import { clientName } from './client-numbers.ts';
import { BrokenContract, memberFailure } from './effects.ts';
import { ProtocolIds } from './id-libraries.ts';
import { IdCounter } from './ids.ts';
import { Outbox, type OutboxHost } from './outbox.ts';
import type {
  MemberPorts,
  ProtocolEffects,
  ProtocolInput,
  ProtocolMember,
  ProtocolMessage,
  ProtocolReply,
  ProtocolRequest,
} from './protocol.ts';
import { RecordDisk } from './record-disk.ts';
import { refusingUnlessServing, roleOf } from './roster.ts';
import type { ProtocolWorld } from './world.ts';

/** A client's request; the answer refers to it. */
export interface Submission {
  readonly client: number;
  readonly operation: number;
  readonly attempt: number;
  readonly f: string;
  readonly input: unknown;
}

/** A member's reply, with the request that it answers. */
export interface Answered {
  readonly submission: Submission;
  readonly reply: ProtocolReply;
}

/**
 * Stops a member whose write failed, which is not a finding. Code that continues after a failed
 * fsync is usually wrong, and that bug would hide all others.
 */
export class DiskFailed extends Error {
  readonly code: string;
  constructor(code: string) {
    super(`a write failed with ${code}`);
    this.name = 'DiskFailed';
    this.code = code;
  }
}

export class SimProtocolMember extends Process implements MemberView {
  /** Fields that only Raft members use. */
  readonly replica = null;
  readonly raft = null;
  readonly incarnation = '';
  readonly metDamage = false;
  readonly diskFaults = 'none';
  readonly role: string | null;
  readonly disk: RecordDisk;
  instance: ProtocolMember | null = null;
  boots = 0;
  /**
   * How many faults of each kind defined by the protocol are active here. They belong to the
   * environment, and survive a restart.
   */
  readonly struck = new Map<string, number>();
  readonly #world: ProtocolWorld;
  readonly #stepName: string;
  readonly #requests = new Map<number, Submission>();
  readonly #streams = new Map<string, Stream>();
  #libraries: ProtocolIds | null = null;
  #outbox: Outbox | null = null;
  /** Generates this member's request ids, if the plan has a date. */
  #ids: IdCounter | null = null;
  #input: ProtocolInput | null = null;
  #deadline = Infinity;
  #writes = 0;

  constructor(world: ProtocolWorld, id: number, name: string, time: Clock) {
    super(world, id, name, time);
    this.#world = world;
    this.#stepName = `step() of ${name}`;
    this.role = roleOf(world.roster, name);
    this.disk = new RecordDisk(
      {
        after: (delay, action) => world.scheduleDisk(this, delay, action),
        draw: (purpose) => this.#draw(purpose),
        persisted: (tag) => {
          this.#writes += 1;
          world.completed(this, EventKind.Persisted, this.#writes, tag);
        },
        mayFail: () => world.mayGoDown(this),
        failed: (code) => world.completed(this, EventKind.PersistFailed, 0, code),
      },
      world.plan.disk,
    );
  }

  get isRunning(): boolean {
    return this.instance !== null;
  }
  get deadline(): number {
    return this.#deadline;
  }
  get status(): 'up' | 'down' | 'paused' {
    if (this.instance === null) return 'down';
    return this.pauses > 0 ? 'paused' : 'up';
  }

  // --- life cycle

  /** Boots from the contents of the disk, including the first step, `Start`. */
  boot(): void {
    const world = this.#world;
    const { protocol, roster, randomness, plan } = world;
    const { records, damaged } = this.disk.recover();
    this.boots += 1;
    this.busyUntil = world.now;

    const stream = randomness.own('protocol.draw', this.id, this.boots);
    const draw = new WorkloadDraw(stream, 0, plan.workload);
    this.#libraries = new ProtocolIds(draw);
    const suffers = (fault: string): boolean => {
      if (!protocol.faults?.includes(fault)) {
        world.uses.warn(
          `suffers ${fault}`,
          () =>
            `suffers('${fault}') is always false, since the protocol does not declare that fault; add it to the option faults`,
        );
      }
      return (this.struck.get(fault) ?? 0) > 0;
    };
    const ports: MemberPorts = {
      members: roster.members,
      roles: roster.roles,
      name: this.name,
      role: this.role,
      records,
      damaged,
      draw,
      suffers,
      reached: (moment) => world.reached(this, moment),
      log: (...values) => world.log(this.name, values),
    };
    this.#outbox = new Outbox(protocol, roster.members, this.name, this.#host);
    if (world.date > 0)
      this.#ids = new IdCounter(this.id - 1, this.#ids?.reserved ?? 0, this.clock());
    const start = { type: 'Start', at: this.clock() } as const;
    world.earlyObserver?.onInput?.(this.name, start);
    this.instance = this.#guarded(`member() of ${this.name}`, () => {
      const member = protocol.member(ports);
      if (typeof member?.step === 'function' && typeof member.state === 'function')
        return refusingUnlessServing(protocol, this.role, member);
      throw new BrokenContract('member(ports) must return an object with step(input) and state()');
    });

    this.#step(start);
    this.rearm();
  }

  override stopped(): void {
    super.stopped();
    this.instance = null;
    this.#outbox = null;
    this.#requests.clear();
    this.#deadline = Infinity;
  }

  // --- inputs

  protected take(kind: number, from: number, _ordinal: number, item: unknown): void {
    const at = this.clock();
    switch (kind) {
      case EventKind.Deliver: {
        const flight = item as Flight;
        const message = asReceived(flight.message as ProtocolMessage);
        this.#world.network.recycle(flight);
        this.#step({ type: 'Receive', at, from: this.#world.names[from - 1]!, message });
        return;
      }
      case EventKind.ClientRequest: {
        const flight = item as Flight;
        const submission = flight.message as Submission;
        this.#world.network.recycle(flight);
        this.#step({ type: 'Request', at, request: this.#open(submission) });
        return;
      }
      case EventKind.Persisted:
        this.#step({ type: 'Persisted', at, tag: item });
        return;
      case EventKind.PersistFailed:
        throw new DiskFailed(item as string);
      case EventKind.Tick:
        // The deadline may have moved while this tick waited behind other inputs.
        if (at < this.#deadline) return;
        this.#deadline = Infinity;
        this.#step({ type: 'Tick', at });
        return;
      default:
        throw new Error(`a protocol member cannot handle an input of kind ${kind}`);
    }
  }

  /** Members of a protocol process each request separately. */
  protected takeTogether(inputs: readonly Waiting[]): void {
    const world = this.#world;
    for (const { kind, a, ordinal, item } of inputs) {
      world.executed(kind, a, this.id, ordinal);
      world.acting = this;
      this.take(kind, a, ordinal, item);
    }
  }

  #open(submission: Submission): ProtocolRequest {
    const id = this.#ids?.take(1) ?? this.#world.nextRequestId();
    this.#requests.set(id, submission);
    const { client, operation, f, input } = submission;
    return { id, operation, client: clientName(client, operation), f, input: asReceived(input) };
  }

  // --- effects

  /**
   * Gives the member one input, and then all messages that it sends to itself as a result. This is
   * a single event of the run, so a schedule needs no `deliver` step for those messages.
   */
  #step(input: ProtocolInput): void {
    const outbox = this.#outbox!;
    this.#stepOnce(outbox, input);
    for (let own = outbox.nextToSelf(input.at); own !== null; own = outbox.nextToSelf(input.at)) {
      this.#world.network.countDelivered(handledBy(own));
      this.#stepOnce(outbox, own);
    }
  }

  #stepOnce(outbox: Outbox, input: ProtocolInput): void {
    const world = this.#world;
    if (input.type !== 'Start') world.earlyObserver?.onInput?.(this.name, input);
    this.#input = input;
    const effects = this.#guarded(this.#stepName, this.#callStep, input);
    world.ran(this, input, effects);
    const { deadline, persist } = effects;
    if (deadline !== undefined) this.#deadline = deadline === null ? Infinity : Math.ceil(deadline);
    if (persist !== undefined) this.disk.persist(persist.records, persist.tag);
    try {
      outbox.post(effects);
    } catch (thrown) {
      throw thrown instanceof BrokenContract ? this.#violation(thrown) : thrown;
    }
    world.checked({ type: 'step', member: this.name, input, effects });
  }

  /** Reads its input from a field, so that no closure has to be allocated for each step. */
  readonly #callStep = (): ProtocolEffects => {
    const instance = this.instance!;
    const input = this.#input!;
    const returned = this.#world.isBreakpoint()
      ? stepInDebugger(instance, input)
      : instance.step(Object.freeze(input));
    return this.#outbox!.effectsOf(input, returned);
  };

  readonly #host: OutboxHost = {
    send: (to, message) => {
      const { network, names } = this.#world;
      network.send(this.id, names.indexOf(to) + 1, message.type, '', message);
    },
    reply: (reply) => {
      const submission = this.#close(reply.request);
      this.#world.network.sendReply(this.id, submission.client, { submission, reply });
    },
    onOversizeMessage: (_to, type) => this.#warnOfSize(`a message ${type}`),
    onOversizeOutput: (request) => this.#warnOfSize(`an output of ${this.#close(request).f}`),
    onLostToSelf: () =>
      this.#world.uses.warn(
        'to itself',
        () =>
          'a member sends messages to itself, which never arrive. Add sendsToSelf: true to the protocol',
      ),
  };

  #warnOfSize(what: string): void {
    this.#world.uses.warn(
      what,
      () =>
        `${what} is over the limit of ${MAX_VALUE_BYTES >> 20} MiB, and never arrives. Send it in parts`,
    );
  }

  #close(request: number): Submission {
    const submission = this.#requests.get(request);
    if (submission === undefined)
      throw new BrokenContract(
        `it answered request ${request}, which this member never received or has already answered`,
      );
    this.#requests.delete(request);
    return submission;
  }

  #guarded<T>(handler: string, action: () => T, input?: ProtocolInput): T {
    try {
      return this.#libraries!.during(input?.at ?? 0, () =>
        this.#world.uses.during(handler, action),
      );
    } catch (thrown) {
      if (thrown instanceof UserMistake) throw thrown;
      const found = this.#violation(memberFailure(thrown));
      found.operation = input && handledBy(input);
      throw found;
    }
  }

  #violation(broken: BrokenContract): Violation {
    const found = violated(
      'S22.contract',
      msg`${this} broke the contract of a member: ${broken.message}`,
    );
    found.cause = broken.cause;
    return found;
  }

  /** Random uint32 values for its disk, keyed by purpose. */
  #draw(purpose: string): number {
    let stream = this.#streams.get(purpose);
    if (stream === undefined) {
      stream = this.#world.randomness.stream(`disk.${purpose}`, this.id);
      this.#streams.set(purpose, stream);
    }
    return stream.uint32();
  }
}

/** Names what a step handles: a type of message, an operation, or another input. */
function handledBy(input: ProtocolInput): string {
  if (input.type === 'Receive') return input.message.type;
  return input.type === 'Request' ? input.request.f : input.type;
}

function stepInDebugger(member: ProtocolMember, input: ProtocolInput): unknown {
  Object.freeze(input);
  // biome-ignore lint/suspicious/noDebugger: `replay --break-at` stops here.
  debugger;
  // Step into this call to reach your code.
  return member.step(input);
}

/** Delay until a process that stopped by itself is restarted. */
export const RESTART_DELAY: Micros = 1_000_000;
