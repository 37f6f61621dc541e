/**
 * The world of a user's protocol: the engine (engine/engine.ts) with members that run the user's
 * code, and the user's rules, called after every event. Membership is fixed; a member that stops
 * because its disk failed is restarted.
 */

import { Engine } from '../engine/engine.ts';
import { endpointName } from '../engine/link.ts';
import { logLine, withConsole } from '../engine/log-lines.ts';
import type { Debugging, DigestRange } from '../engine/result.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import { HostUses } from '../machine/host-uses.ts';
import type { CrashFate, MemberView, Observer, WorldView } from '../plan/observer.ts';
import type { Plan } from '../plan/plan.ts';
import { unhandledError } from '../properties/s22-bounds.ts';
import { withAmbient } from '../time/access.ts';
import { EventKind } from '../time/choices.ts';
import { Clock, seconds } from '../time/clock.ts';
import { millisOfDate } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { mayGoDown } from './assumptions.ts';
import { sizeOf, wireOf } from './contract.ts';
import type { ProtocolObserver } from './early-observer.ts';
import { BrokenContract } from './effects.ts';
import { Leaders } from './leaders.ts';
import {
  type Answered,
  DiskFailed,
  RESTART_DELAY,
  SimProtocolMember,
  type Submission,
} from './member.ts';
import type { Protocol, ProtocolEffects, ProtocolEvent, ProtocolInput } from './protocol.ts';
import { type Roster, rosterOf } from './roster.ts';
import { ProtocolRules } from './rules.ts';
import { Served } from './served.ts';
import { digestOf, type StateDigest } from './state-digest.ts';
import type { Triggers } from './triggers.ts';

export interface ProtocolWorldOptions {
  readonly plan: Plan;
  readonly protocol: Protocol;
  readonly keepChoices: boolean;
  /** The range of events after which state digests are recorded; see EngineOptions. */
  readonly digests: DigestRange | undefined;
  /** The names of the rules to check, or undefined for all. */
  readonly only: readonly string[] | undefined;
}

/** Larger states are hashed less often, so that a run's cost grows only with its length. */
const HASHED_BYTES_PER_EVENT = 8;

export class ProtocolWorld extends Engine<SimProtocolMember> implements WorldView {
  readonly protocol: Protocol;
  readonly rules: ProtocolRules;
  readonly members: readonly SimProtocolMember[];
  readonly roster: Roster;
  /** The plan's date in ms since 1970, or 0 if it has none. */
  readonly date: number;
  /** The names that the protocol uses. A plan calls the same members n1, n2, ... */
  readonly names: readonly string[];
  earlyObserver: ProtocolObserver | null = null;
  /** The number of writes that members have begun. */
  writes = 0;
  /** How often members have reached each moment. */
  readonly moments = new Map<string, number>();
  readonly endpointName = (endpoint: number): string =>
    this.names[endpoint - 1] ?? endpointName(endpoint);
  /** The warnings of the run, about uses of the host and other likely mistakes. */
  readonly uses = new HostUses();
  readonly served = new Served();
  readonly leaders: Leaders | null;
  triggers: Triggers | null = null;
  /** The moments that the current step has reached. */
  #reached: string[] = [];
  debugging: Debugging = {};
  /** Cached, because the digests of the final state are added to the run's hash twice. */
  #finalDigests: readonly StateDigest[] | undefined;
  /** Checkpoints before this event leave the states out. */
  #nextHashAt = 0;
  #isLogging = false;
  #requestId = 0;

  constructor({ plan, protocol, keepChoices, digests, only }: ProtocolWorldOptions) {
    super({ plan, wire: wireOf(protocol), keepChoices, digests });
    this.protocol = protocol;
    this.leaders = protocol.leads ? new Leaders(protocol) : null;
    this.network.sizeOfClientMessage = sizeOfClientMessage;
    this.roster = rosterOf(protocol, plan.members.length);
    // Copy the array, because V8 reads frozen arrays slowly.
    this.names = [...this.roster.members];
    this.date = plan.date === undefined ? 0 : millisOfDate(plan.date);
    // A clock's offset may be negative, so shift all clocks until none starts before the plan's
    // date.
    const origin = this.date * 1000 - Math.min(0, ...plan.members.map(({ clock }) => clock.offset));
    this.members = plan.members.map(({ clock }, position) => {
      const time = new Clock(origin + clock.offset, clock.drift);
      return new SimProtocolMember(this, position + 1, this.names[position]!, time);
    });
    for (const { id } of this.members) this.network.addMember(id);
    this.rules = new ProtocolRules(protocol, this, only);
  }

  /** Attaches observers, and boots all members. */
  start(observers: readonly Observer[]): void {
    this.attach([...observers, { onEnd: () => this.rules.finish() }]);
    for (const member of this.members) this.boot(member);
  }

  member(id: number): SimProtocolMember {
    const member = this.members[id - 1];
    if (member === undefined) throw new Error(`there is no member ${id}`);
    return member;
  }

  boot(member: SimProtocolMember): void {
    if (member.isRunning) return;
    this.executed(EventKind.Boot, member.id, 0, member.boots);
    if (this.now > 0 && this.observers.fault.length > 0)
      this.reportFault('start', msg`${member} starts from its disk`);
    this.acting = member;
    member.boot();
    this.acting = null;
    this.checked({ type: 'boot', member: member.name });
  }

  /** A power failure or the end of the process: volatile state is lost. */
  crash(member: SimProtocolMember, how: CrashFate): void {
    if (!member.isRunning) return;
    for (const observer of this.observers.crash) observer.onCrash(member as MemberView);
    member.stopped();
    member.disk.crash(how);
    this.checked({ type: 'crash', member: member.name });
  }

  /** The status that rules see. In a schedule, only a pause explains an overdue Tick. */
  statusOf(member: SimProtocolMember): SimProtocolMember['status'] {
    return this.isHeld && member.deadline < member.clock() ? 'paused' : member.status;
  }

  mayGoDown(member: SimProtocolMember): boolean {
    return mayGoDown(this.protocol, this.members, member);
  }

  log(who: string, values: readonly unknown[]): void {
    this.earlyObserver?.onLog?.(who, values);
    const { onLog } = this.debugging;
    if (onLog === undefined) return;
    const line = `#${this.choices.events - 1} t=${seconds(this.now)} ${who} logs: ${logLine(values)}`;
    this.#isLogging = true;
    try {
      withAmbient(() => onLog(line));
    } finally {
      this.#isLogging = false;
    }
  }

  /** Runs `action`, and logs what members and rules print meanwhile. */
  capturingConsole<T>(action: () => T): T {
    const take = (values: readonly unknown[]): boolean => {
      // `onLog` may print the line, which must not be logged again.
      if (this.#isLogging) return false;
      const who = this.hosting > 0 ? 'a rule' : this.acting?.name;
      if (who !== undefined) this.log(who, values);
      return who !== undefined;
    };
    return withConsole(take, action);
  }

  /** True for the first step of a member from the event `breakAt` on. */
  isBreakpoint(): boolean {
    if (this.choices.events <= (this.debugging.breakAt ?? Infinity)) return false;
    this.debugging = { onLog: this.debugging.onLog };
    return true;
  }

  nextRequestId(): number {
    this.#requestId += 1;
    return this.#requestId;
  }

  /** Reports a member's step, before its effects are executed. */
  ran(member: SimProtocolMember, input: ProtocolInput, effects: ProtocolEffects): void {
    if (effects.persist !== undefined) this.writes += 1;
    this.earlyObserver?.onStep(member.name, input, effects);
    this.served.onStep(input, effects);
    this.leaders?.onStep(member, input, effects);
    this.triggers?.onStep(member, { input, effects, moments: this.#reached });
    if (this.#reached.length > 0) this.#reached = [];
  }

  reached(member: SimProtocolMember, moment: string): void {
    if (!this.protocol.moments?.includes(moment)) {
      throw new BrokenContract(
        `it reached the moment "${String(moment)}", which the protocol's option "moments" does not list; add the moment there`,
      );
    }
    this.#reached.push(moment);
    this.moments.set(moment, (this.moments.get(moment) ?? 0) + 1);
    this.earlyObserver?.onReached?.(member.name, moment);
  }

  /** Calls the rules after an event. Their errors do not count as failures of the member. */
  checked(event: ProtocolEvent): void {
    this.hosting += 1;
    this.earlyObserver?.onChecked?.(event);
    this.rules.after(event);
    this.hosting -= 1;
  }

  protected processFailed(member: SimProtocolMember, thrown: unknown): void {
    if (thrown instanceof UserMistake) throw thrown;
    if (!(thrown instanceof DiskFailed)) throw unhandledError(member.name, thrown);
    this.note(`stopped:${thrown.code}`);
    this.reportFault('stop', msg`${member} stops: ${thrown.message}`);
    // Refused writes were not executed, and the machine continues to run; writes that were not
    // synced may be lost.
    this.crash(member, thrown.code === 'FSYNC_FAILED' ? 'drawn' : 'kept');
    this.defer(RESTART_DELAY, EventKind.Later, member.id, () => this.boot(member));
  }

  protected mixState(final: boolean): void {
    if (!final && this.choices.events < this.#nextHashAt) return;
    const digests =
      this.#finalDigests ??
      this.members.filter((one) => one.isRunning).map((one) => digestOf(one.instance!, one.name));
    if (final) this.#finalDigests = digests;
    this.#nextHashAt = this.choices.events;
    for (const { hi, lo, bytes } of digests) {
      this.#nextHashAt += bytes / HASHED_BYTES_PER_EVENT;
      this.choices.mix(hi);
      this.choices.mix(lo);
    }
  }

  protected digestOf({ instance, name }: SimProtocolMember): string | null {
    if (instance === null) return null;
    const { hi, lo } = digestOf(instance, name);
    return `${hi},${lo}`;
  }
}

/** Counts only the payload: a simulated reply also carries its request, unlike a real one. */
function sizeOfClientMessage(sent: unknown): number {
  const message = sent as Submission | Answered;
  return sizeOf(
    'reply' in message ? message.reply : [message.operation, message.f, message.input ?? null],
  );
}
