/**
 * The interface of a fault. Each fault is a file in faults/ with a name, its needs, a schema for
 * its parameters, a function that draws them from a seed, and one that injects it. faults/index.ts
 * lists all faults.
 */

import type { ZodType } from 'zod';
import type { MemberChange, MemberId } from '../../../packages/core/src/index.ts';
import type { ClientRequest, Switch } from '../../../packages/replica/src/index.ts';
import type { DiskFault, MemberView, WorldView } from '../plan/observer.ts';
import type { NetworkKnobs } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import type { Text } from '../violations/text.ts';
import type { Needy } from './needs.ts';
import type { HeldCopy } from './network.ts';

export type FaultGroup =
  | 'network'
  | 'partition'
  | 'process'
  | 'clock'
  | 'disk'
  | 'raft'
  | 'membership'
  | 'clients'
  | 'own';

/** See faults/slow-handlers.ts. */
export interface HandlerFault {
  readonly kind: 'duration' | 'pause' | 'deadline' | 'stop' | 'slow-row' | 'fatal-row';
  /** The share of the tasks that it strikes, in ppm. */
  readonly share: number;
  onStruck(member: string): void;
  /** Ends the member's process after the running step, and starts it again as a supervisor would. */
  endProcess(member: string): void;
}

/** See faults/wrong-state.ts. */
export type Evidence = 'corrupt' | 'disputed' | 'outvoted' | 'diverged';

/** The endpoint that stands for all clients in partitions. */
export const CLIENTS = 0;

/**
 * The actions that faults can use on any subject. Each returned function undoes its action, and
 * may be called repeatedly.
 */
export interface FaultWorld extends WorldView {
  /**
   * Running or paused members that currently count, in order of id; in Raft, those of the latest
   * committed configuration and later ones.
   */
  readonly current: readonly MemberView[];
  /**
   * Members that count for majorities, including stopped ones but not those with lost disks, in
   * order of id.
   */
  readonly voters: readonly MemberView[];
  /** @internal False if the endpoint CLIENTS stands for nobody. */
  readonly hasClients?: boolean;
  /** Returns the leader, or null if there is none or the protocol has no leaders. */
  leader(): MemberView | null;
  /**
   * Drops messages from -> to (only `types`, if given). The endpoint CLIENTS stands for all
   * clients. Several blocks can overlap.
   */
  block(from: MemberId, to: MemberId, types?: readonly string[]): () => void;
  /**
   * Overrides settings of one link, or of all (null, null). Overrides can overlap, and the latest
   * one counts.
   */
  tune(from: MemberId | null, to: MemberId | null, knobs: Partial<NetworkKnobs>): () => void;
  /**
   * Holds messages on the link (only `types`, if given) until this is undone, then delivers them in
   * order.
   */
  clog(from: MemberId, to: MemberId, types?: readonly string[]): () => void;
  /** False if more members would then be down than the system assumes. Absent if all may be. */
  mayCrash?(id: MemberId): boolean;
  crash(id: MemberId, disk: 'kept' | 'dropped' | 'torn' | 'drawn'): void;
  /**
   * Starts the member from its disk. If that is damaged, the member stays down, and later joins
   * with a new id.
   */
  restart(id: MemberId): void;
  /**
   * Pauses the member. When it resumes, its timers fire in a burst and it handles waiting messages.
   */
  pause(id: MemberId): () => void;
  /** Runs an action later, also if members crash before. */
  after(delay: Micros, action: () => void): void;
  /**
   * Runs `action` when the predicate first holds after a step of any member, within `within`;
   * otherwise runs `otherwise`.
   */
  when(predicate: () => boolean, within: Micros, action: () => void, otherwise?: () => void): void;
  /** Wraps a callback that the system calls, so that what it reports counts for this fault. */
  postponed<Given>(action: (given: Given) => void): (given: Given) => void;
  /** Reports the effect of a postponed part of a fault, with the classes that it counts for. */
  report(fault: string, message: string | Text, classes: readonly string[]): void;
  /**
   * Whether this member's disk may be damaged or lost now. False if recovery would become
   * impossible (atlas.ts).
   */
  permits(id: MemberId): boolean;
  /**
   * Members whose disk is damaged or lost and not repaired yet (atlas.ts). Changes of the
   * membership must not rely on them.
   */
  readonly impaired: readonly MemberId[];
}

/** Actions that only some subjects have. A fault that uses one says so in its `needs`. */
export interface SimulatedWorld extends FaultWorld {
  /** Passes a copy of each message from or to this member to `take`. */
  copyMessages(id: MemberId, take: (copy: HeldCopy) => void): () => void;
  /** Makes each step of the member take `delay` longer. */
  slow(id: MemberId, delay: Micros): () => void;
  /**
   * Restarts with the old id and flags on an empty disk. A Raft member must refuse this
   * (MEMBER_WIPED).
   */
  amnesia(id: MemberId): void;
  clockStep(id: MemberId, forward: Micros): void;
  /** Sets the rate error in ppm. */
  clockDrift(id: MemberId, ppm: number): () => void;
  clockFreeze(id: MemberId): () => void;
  /**
   * Injects a disk fault. Returns false if too few intact copies would remain, or there was nothing
   * to damage.
   */
  disk(id: MemberId, fault: DiskFault): boolean;
  /** Starts a user-defined fault at this member, or sends it a signal. */
  strike(id: MemberId, fault: string): () => void;
  /** True while a write of this member is in progress. */
  isPersisting(id: MemberId): boolean;
  /** Changes the rate of client operations, in ppm of the planned one; 0 pauses all clients. */
  tuneClients(ratePpm: number): () => void;
}

/** Actions that need a Raft cluster. */
export interface RaftFaultWorld extends SimulatedWorld {
  /** Makes the handlers of a member slow. */
  slowHandlers(id: MemberId, fault: HandlerFault): () => void;
  /**
   * Crashes the member and deletes its disk. The id never answers again; after `rejoinAfter`, a new
   * member asks to join as a learner.
   */
  wipe(id: MemberId, rejoinAfter: Micros): void;
  /**
   * Copies the disk, rolls it back to the copy after `age`, and restarts the member. Returns false
   * on a disk without bytes.
   */
  setBack(id: MemberId, age: Micros): boolean;
  /** Starts a new, empty member that is in no configuration, and returns its id. */
  spawn(): MemberId;
  /**
   * Sends an operator's request to the leader, and repeats it until the outcome is known or 5 s
   * have passed. The outcomes are counted.
   */
  changeMembership(changes: readonly MemberChange[], mode: 'single' | 'joint' | 'explicit'): void;
  ask(id: MemberId, request: ClientRequest): void;
  /** Sends a request from inside the member's process, so that no decoder has checked it. */
  askMalformed(id: MemberId, request: ClientRequest): void;
  /** Copies the member's state, with a pause between pieces. */
  backUp(id: MemberId, pause: Micros): void;
  /** Returns a function that resumes them. */
  pauseSwitches(switches: readonly Switch[], onPaused: () => void): () => void;
  /** Freezes the clients. Returns a function that resumes them, or undefined on failure. */
  freezeClients(forgetsConnections: boolean): (() => void) | undefined;
  /**
   * Gives a member evidence against its state. Returns a function that ends it, or null if
   * the member cannot get that evidence now.
   */
  mislead(id: MemberId, kind: Evidence): (() => void) | null;
  /** Leaves an order to accept its state in the member's data directory. */
  acceptState(id: MemberId): void;
  /** See faults/state-limit.ts. Returns null if the member does not run. */
  limitState(id: MemberId, of: 'state' | 'heap' | 'disk'): (() => void) | null;
  campaign(id: MemberId): void;
  /** Notifies member `id` that `gone` is down, whether that is true or not. */
  hears(id: MemberId, gone: MemberId): void;
}

/**
 * The result of `inject`: a function that heals the fault (called at the end of its window, or in
 * the liveness phase for its members, or never), and a description.
 */
export interface Injected {
  readonly sentence: string;
  /** Names of the members that `sentence` mentions. `described` sets both. */
  readonly members?: readonly string[];
  /** True if nothing has happened yet, and `report` will follow when the fault takes effect. */
  readonly isPending?: boolean;
  readonly heal?: () => void;
  /** The duration of a fault that ends by itself. */
  readonly lasts?: Micros;
  /**
   * The classes that this counts for. Default: the fault's name. If empty, it counts later, through
   * `report`.
   */
  readonly classes?: readonly string[];
}

/** The fields of `Injected` that describe a fault. */
export function described(text: Text): Pick<Injected, 'sentence' | 'members'> {
  return { sentence: String(text), members: text.subject.members };
}

export interface Fault<Given = Record<string, unknown>, W extends FaultWorld = FaultWorld>
  extends Needy {
  /** Its key in scenario files, and its one word in the manual. */
  readonly name: string;
  readonly group: FaultGroup;
  /** Other words for it in a scenario and in `chaos --faults`. */
  readonly aliases?: readonly string[];
  /** Its words as a step of a schedule. */
  readonly steps?: readonly string[];
  /** False if only a scenario, or a planner that aims it, brings it about. */
  readonly inSwarms?: false;
  /** One line for --help. */
  readonly summary: string;
  /** Accepts durations and ratios with units, and returns integers in microseconds and ppm. */
  readonly schema: ZodType<Given>;
  /** The parameter that may follow the name directly, as `target` does in `crash: leader`. */
  readonly main?: string;
  /**
   * Variants that are enabled and counted separately, as the classes `name:variant`. Default: one
   * class with the fault's name. The random selection enables classes, and the check for missing
   * faults counts them (index.ts, FAULT_CLASSES).
   */
  readonly variants?: readonly string[];
  /**
   * The shortest and longest random duration, in microseconds. A fault with a window lasts until it
   * is healed.
   */
  readonly window?: readonly [number, number];
  /** Draws random parameters in the plan's form, for one variant if there are any. */
  draw(draw: Draw, variant?: string): Given;
  /** Injects the fault. Returns null if it cannot be applied now, for instance without a target. */
  inject(world: W, parameters: Given, draw: Draw): Injected | null;
}
