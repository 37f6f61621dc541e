/**
 * Draws faults that strike right after a protocol's moments and messages. Each moment and each type
 * of message is equally likely, so the rare steps of an election or a recovery get as many faults
 * as the common ones. A seed repeats a few pairs of trigger and fault throughout its run, since
 * many mistakes need the same accident twice. Outages in between bring the rare steps about.
 */
import { faultNamed } from '../faults/index.ts';
import type { FaultPlan, Trigger } from '../plan/plan.ts';
import type { Protocol } from '../protocol/protocol.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';

/** A fault, with the class that must be allowed for it. */
type Part = readonly [faultClass: string, parameters: FaultPlan['parameters']];

interface Drawn {
  /** The length of the outage. */
  readonly length: Micros;
  readonly disk: string;
  /** Draws some of the protocol's types of message. */
  types(): readonly string[];
}

/** Faults that strike together. */
type Strike = (drawn: Drawn) => readonly Part[];

/** A restart this quick wipes the member's memory, while hardly any message to it is lost. */
const AT_ONCE: Micros = 1_000;

const crash = (target: string, disk: string, restart: Micros): Part => [
  `crash:${disk}`,
  { target, disk, within: 2_000_000, restart },
];
const partition = (variant: string, parameters: object): Part => [
  `partition:${variant}`,
  { shape: variant, direction: 'symmetric', clients: false, ...parameters },
];
const isolate = (target: string, direction = 'symmetric'): Part =>
  partition('isolate', { target, direction });
const split = (...groups: string[][]): Part => partition('split', { shape: 'groups', groups });
const hold = (target: string, direction: string): Part => ['hold', { target, direction }];
const BURST: Part = ['client-storm', { rate: 10_000_000 }];

const RESTARTS: readonly Strike[] = [
  ({ disk }) => [crash('self', disk, AT_ONCE)],
  ({ disk }) => [crash('peer', disk, AT_ONCE)],
];

const STRIKES: readonly Strike[] = [
  ...RESTARTS,
  ({ disk, length }) => [crash('self', disk, length)],
  ({ disk, length }) => [crash('self', disk, AT_ONCE), crash('peer', disk, length)],
  ({ disk }) => [['crash-all', { disk, restart: AT_ONCE, spread: 50_000 }]],
  // Of a broadcast, only one message arrives.
  ({ disk, length }) => [split(['self'], ['others']), crash('self', disk, length)],
  // A member forgets what it has told a peer, and then meets only the others.
  ({ disk }) => [crash('peer', disk, AT_ONCE), isolate('self')],
  ({ disk }) => [crash('self', disk, AT_ONCE), split(['peer'], ['others'])],
  () => [isolate('self')],
  () => [isolate('self', 'inbound')],
  () => [isolate('peer')],
  () => [split(['self'], ['others'])],
  () => [split(['self'], ['peer'])],
  () => [split(['self', 'peer'], ['others'])],
  () => [hold('self', 'outbound')],
  () => [hold('self', 'inbound')],
  () => [['clog', { from: 'self', to: 'peer' }]],
  () => [['pause', { target: 'self' }]],
  () => [['pause', { target: 'peer' }]],
  ({ length }) => [['disk-stall', { target: 'peer', stall: length }]],
  () => [['amnesia', { target: 'self' }]],
];

const OUTAGES: readonly Strike[] = [
  () => [isolate('leader')],
  () => [isolate('random')],
  () => [partition('half', {})],
  () => [partition('random-pair', {})],
  ({ types }) => [partition('by-type', { shape: 'isolate', target: 'random', types: types() })],
  () => [hold('leader', 'symmetric')],
  () => [['pause', { target: 'leader' }]],
  ({ disk, length }) => [crash('leader', disk, length)],
  ({ disk, length }) => [crash('random', disk, length)],
  ({ disk }) => [crash('random', disk, AT_ONCE)],
];

/** These faults remove the member that has just acted, so that another one has to take over. */
const TAKEOVERS: readonly Strike[] = [
  () => [isolate('self')],
  () => [isolate('self')],
  () => [hold('self', 'symmetric')],
  ({ disk }) => [crash('self', disk, AT_ONCE)],
  ({ disk }) => [crash('peer', disk, AT_ONCE), isolate('self')],
];

function triggersOf({ moments = [], messages, workload }: Protocol): Trigger[] {
  return [
    ...moments.flatMap((reached) => [{ reached }, { reached }]),
    ...messages.flatMap((type) => [{ sent: type }, { received: type }]),
    ...(workload
      ? [{ sent: 'ClientReply' }, { sent: 'ClientReply' }, { received: 'ClientRequest' }]
      : []),
  ];
}

export interface Aim {
  readonly protocol: Protocol;
  /** The classes of faults that the scenario and the protocol allow. */
  readonly allowed: ReadonlySet<string>;
  /** The typical length of an outage. */
  readonly scale: Micros;
  readonly duration: Micros;
  /** The number of members. */
  readonly size: number;
  /** Whether this seed tries to make a replaced leader believe that it still leads. */
  readonly hasStaleLeaders: boolean;
}

export function drawAimedFaults(draw: Draw, aim: Aim): Omit<FaultPlan, 'id'>[] {
  const plan = new AimedFaults(draw, aim);
  if (aim.hasStaleLeaders) plan.addStaleLeaders();
  else if (draw.chance('lost writes', 120_000)) plan.addLostWrites();
  if (plan.faults.length > 0) return plan.faults;

  // A seed picks at most two of these kinds of faults. With all of them at once, the protocol would
  // make no progress, and so could not break a rule.
  const mix = draw.pick('mix', [
    ['addTakeovers'],
    ['addTakeovers'],
    ['addTakeovers', 'addRestarts'],
    ['addTakeovers', 'addStrikes'],
    ['addStrikes'],
    ['addStrikes', 'addOutages'],
    ['addStrikes', 'addOutages'],
    ['addStrikes', 'addLongCuts'],
    ['addRestarts', 'addOutages'],
    ['addRestarts', 'addLongCuts'],
  ] as const);
  for (const part of mix) plan[part]();
  // Without clients, a run may make only one decision, so raise the chance of disturbing it.
  if (!aim.protocol.workload && draw.chance('more restarts', 400_000)) plan.addRestarts();
  if (draw.chance('old messages', 500_000)) plan.addOldMessages();
  return plan.faults;
}

class AimedFaults {
  readonly faults: Omit<FaultPlan, 'id'>[] = [];
  readonly #draw: Draw;
  readonly #aim: Aim;

  constructor(draw: Draw, aim: Aim) {
    this.#draw = draw;
    this.#aim = aim;
  }

  addOutages(): void {
    const outages = this.#fewAllowed(OUTAGES);
    const period = this.#aim.scale * this.#draw.between('outage period', 1, 3);
    for (const at of this.#times(period)) this.#add(at, outages, this.#length());
  }

  addStrikes(): void {
    const draw = this.#draw;
    const triggers = this.#few(triggersOf(this.#aim.protocol));
    for (const trigger of triggers) {
      const strikes = this.#fewAllowed(STRIKES);
      const within = this.#aim.scale * draw.between('period', 1, 1 + triggers.length);
      for (const at of this.#times(within))
        this.#add(at, strikes, this.#length(), { ...this.#varied(trigger), within });
    }
  }

  /** Each outage lasts until the next, so a member returns without having heard what it missed. */
  addTakeovers(): void {
    const { protocol, scale } = this.#aim;
    const triggers = this.#few(triggersOf(protocol)).slice(0, 2);
    // Also strike right after a member replies to a client. That member is probably the leader, and
    // has just acknowledged data that its successor could lose.
    if (protocol.workload) triggers.push({ sent: 'ClientReply' }, { sent: 'ClientReply' });
    if (triggers.length === 0) return;
    const strikes = this.#fewAllowed(TAKEOVERS);
    const lags = this.#draw.chance('lags', 500_000)
      ? this.#fewAllowed([() => [split(['self'], ['others'])]])
      : [];
    const within = scale / 2;
    for (const at of this.#times(within)) {
      const trigger = this.#varied(this.#draw.pick('trigger', triggers));
      const hasLaggard = lags.length > 0 && this.#draw.chance('laggard', 500_000);
      this.#add(at, hasLaggard ? lags : strikes, 3 * scale, { ...trigger, within, heals: true });
    }
  }

  /** Quick restarts hardly hold a protocol up, so several steps in a row can each get one. */
  addRestarts(): void {
    const strikes = this.#fewAllowed(RESTARTS);
    const within = 3 * this.#aim.scale;
    for (const trigger of this.#few(triggersOf(this.#aim.protocol)).slice(0, 2)) {
      for (const at of this.#times(within)) {
        for (let skip = 0; skip < 6; skip += 1)
          this.#add(at, strikes, 0, { ...trigger, skip, within });
      }
    }
  }

  /**
   * Leases fail when a member believes that it is in charge after another has taken over. Each of
   * the two sequences of faults below brings that about, and keeps the old leader from hearing of
   * the new one for a while. Two leaders overlap only briefly, so the clients send a burst of
   * requests at that time.
   */
  addStaleLeaders(): void {
    const { size, scale, duration, protocol } = this.#aim;
    const draw = this.#draw;
    const add = (at: Micros, length: Micros, part: Part): void =>
      this.#add(at, this.#fewAllowed([() => [part]]), length);
    const names = Array.from({ length: size }, (_, n) => `n${n + 1}`);
    for (let at = 2 * scale; at + 4 * scale < duration; at += 5 * scale) {
      const [one, ...rest] = draw.shuffle('sides', names) as [string, ...string[]];
      if (draw.chance('late answers', 300_000)) {
        // The answers to a member wait in its inbox until they are out of date.
        const target = protocol.leads ? 'leader' : one;
        const paused = at + scale / 2;
        add(at, scale / 2 + 1, hold(target, 'inbound'));
        add(paused, 3 * scale, ['pause', { target }]);
        add(paused + 2, 4 * scale, isolate(target));
        add(paused + 3 * scale, scale / 2, BURST);
      } else {
        // The member that completes a quorum restarts, and changes sides.
        const minority = rest.splice(0, rest.length >> 1);
        for (const name of minority) add(at, 3 * scale + 2 * AT_ONCE, hold(name, 'symmetric'));
        add(at + 3 * scale, 0, crash(one, this.#details(0).disk, AT_ONCE));
        add(at + 3 * scale - 1, scale, split([one, ...minority], rest));
        add(at + 3 * scale, Math.min(scale, 400_000), BURST);
      }
    }
  }

  /** A disk stalls through some round trips and retries, and then all those writes are lost. */
  addLostWrites(): void {
    const { size, scale } = this.#aim;
    for (const at of this.#times(scale)) {
      const target = `n${this.#draw.between('member', 1, size)}`;
      const length = Math.floor(scale / this.#draw.pick('stall', [2, 2, 8, 32]));
      const stall: Part = ['disk-stall', { target, stall: length + AT_ONCE }];
      if (at + length >= this.#aim.duration) return;
      this.#add(at, this.#fewAllowed([() => [stall]]), length);
      this.#add(at + length, this.#fewAllowed([({ disk }) => [crash(target, disk, AT_ONCE)]]), 0);
    }
  }

  /**
   * Cuts links for long periods, so that decisions are made by the smallest possible quorum. If
   * just one of its members then forgets its state, a safety rule can break.
   */
  addLongCuts(): void {
    const cuts = this.#fewAllowed([() => [partition('random-pair', {})]]);
    const length = 3 * this.#aim.scale;
    for (let at = 0; at < this.#aim.duration; at += length) this.#add(at, cuts, length);
  }

  addOldMessages(): void {
    const share = this.#draw.pick('share', [300_000, 900_000]);
    this.#add(0, this.#fewAllowed([() => [['old-messages', { target: 'all', share }]]]), Infinity);
  }

  #add(at: Micros, strikes: readonly Strike[], length: Micros, trigger?: Trigger): void {
    if (strikes.length === 0) return;
    for (const [name, parameters] of this.#draw.pick('strike', strikes)(this.#details(length))) {
      const { name: fault, window } = faultNamed(name.split(':')[0]!)!;
      const duration = window === undefined ? 0 : Math.min(length, this.#aim.duration - at);
      this.faults.push({ at, duration, fault, parameters, ...(trigger && { trigger }) });
    }
  }

  #details(length: Micros): Drawn {
    const { allowed, protocol } = this.#aim;
    const disks = ['dropped', 'dropped', 'torn', 'kept'].filter((one) =>
      allowed.has(`crash:${one}`),
    );
    const disk = disks.length === 0 ? 'drawn' : this.#draw.pick('disk', disks);
    return { length, disk, types: () => this.#few(protocol.messages) };
  }

  #varied(trigger: Trigger): Trigger {
    const skip = this.#draw.pick('skip', [0, 0, 0, 1, 2]);
    const delay = this.#draw.pick('delay', [0, 0, 0, 0, 0, 3_000, 10_000, 30_000]);
    return { ...trigger, ...(skip > 0 && { skip }), ...(delay > 0 && { delay }) };
  }

  #length(): Micros {
    return (this.#aim.scale * this.#draw.between('length', 3, 20)) / 10;
  }

  *#times(period: Micros): Generator<Micros> {
    const { protocol, duration } = this.#aim;
    const gap = (): Micros => (period * this.#draw.between('gap', 50, 150)) / 100;
    // A protocol without clients may do all its work at the start.
    const isEarly = this.#draw.chance('early', protocol.workload ? 200_000 : 800_000);
    for (let at = isEarly ? 0 : gap(); at < duration; at += gap()) yield at;
  }

  #fewAllowed(strikes: readonly Strike[]): Strike[] {
    const sample = this.#details(0);
    return this.#few(
      strikes.filter((strike) => strike(sample).every(([name]) => this.#aim.allowed.has(name))),
    );
  }

  #few<T>(all: readonly T[]): T[] {
    return this.#draw.shuffle('few', all).slice(0, this.#draw.pick('count', [1, 2, 3, 6]));
  }
}
