/**
 * Runs the user's member in real time: it passes inputs to `step`, checks the effects as the
 * simulator does, and executes them.
 */
import { randomUUID } from 'node:crypto';
import { format } from 'node:util';
import {
  expandSeed,
  memberFailure,
  Outbox,
  type OutboxHost,
  type ProtocolInput,
  type ProtocolMember,
  Randomness,
  refusingUnlessServing,
  roleOf,
  StreamDraw,
} from '../../../sim/src/index.ts';
import { HostClock } from '../../node/src/index.ts';
import type { Settings } from './options.ts';

type Untimed<Input> = Input extends unknown ? Omit<Input, 'at'> : never;

export interface MemberHost extends OutboxHost {
  persist(records: Readonly<Record<string, unknown>>, at: number, onDurable: () => void): void;
  /** The member has broken its contract, while it handled `request` if that is given. */
  fail(error: Error, request?: number): void;
}

export class Member {
  readonly #settings: Settings;
  readonly #host: MemberHost;
  readonly #outbox: Outbox;
  readonly #clock = new HostClock(() => this.#tick());
  /** A simulated clock runs on through a restart, so this one counts from 1970. */
  readonly #origin: number;
  #instance: ProtocolMember | null = null;
  #deadline = Infinity;
  #isStopped = false;

  /** The clock starts no earlier than `lastAt`, even if the date was set back. */
  constructor(settings: Settings, host: MemberHost, lastAt: number) {
    this.#settings = settings;
    this.#host = host;
    this.#outbox = new Outbox(settings.protocol, settings.roster.members, settings.name, host);
    this.#origin = Math.max(Date.now(), lastAt + 1) - this.#clock.now();
  }

  start(records: ReadonlyMap<string, unknown>): void {
    const { protocol, roster, name, log } = this.#settings;
    try {
      const role = roleOf(roster, name);
      const member = protocol.member({
        ...roster,
        name,
        role,
        records,
        damaged: [],
        draw: new StreamDraw(new Randomness(expandSeed(randomUUID())).stream('protocol.draw')),
        suffers: () => false,
        reached: (moment) => log('debug', `reached: ${moment}`),
        log: (...values) => log('info', format(...values)),
      });
      this.#instance = refusingUnlessServing(protocol, role, member);
    } catch (thrown) {
      this.#fail(thrown);
    }
    this.step({ type: 'Start' });
  }

  state(): unknown {
    return this.#instance?.state();
  }

  stop(): void {
    this.#isStopped = true;
    this.#clock.stop();
  }

  step(input: Untimed<ProtocolInput>): void {
    if (this.#isStopped) return;
    const at = this.#origin + this.#clock.now();
    try {
      let next: ProtocolInput | null = { ...input, at };
      for (; next !== null; next = this.#outbox.nextToSelf(at)) this.#stepOnce(next);
    } catch (thrown) {
      this.#fail(thrown, input.type === 'Request' ? input.request.id : undefined);
    }
  }

  #stepOnce(input: ProtocolInput): void {
    const effects = this.#outbox.effectsOf(input, this.#instance!.step(Object.freeze(input)));
    const { deadline, persist } = effects;
    if (deadline !== undefined) {
      this.#deadline = deadline === null ? Infinity : Math.ceil(deadline) - this.#origin;
      this.#clock.arm(this.#deadline);
    }
    if (persist !== undefined) {
      const onDurable = (): void => this.step({ type: 'Persisted', tag: persist.tag });
      this.#host.persist(persist.records, input.at, onDurable);
    }
    this.#outbox.post(effects);
  }

  #tick(): void {
    if (this.#clock.now() < this.#deadline) this.#clock.arm(this.#deadline);
    else {
      this.#deadline = Infinity;
      this.step({ type: 'Tick' });
    }
  }

  /** A step that threw may have changed half of the member's memory, so no other may follow. */
  #fail(thrown: unknown, request?: number): void {
    this.stop();
    const { message, cause } = memberFailure(thrown);
    const text = `${this.#settings.name} broke the contract of a member: ${message}`;
    this.#host.fail(new Error(text, { cause }), request);
  }
}
