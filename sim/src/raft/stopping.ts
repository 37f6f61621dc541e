/**
 * What the process of a member does during a graceful stop, from SIGTERM until it exits. The
 * replica decides on the steps, as in production.
 */
import type { StopStep } from '../../../packages/replica/src/index.ts';
import { StopRules } from './checkers/stop-rules.ts';
import type { SimMember } from './member.ts';
import type { World } from './world.ts';

/** The time limit of a stop, in longest election timeouts. */
const STOP_TIMEOUTS = 8;

export class Stopping {
  readonly rules: StopRules;
  /** True from the step `drain` on. New requests of clients are refused. */
  isDraining = false;
  readonly #member: SimMember;
  readonly #world: World;
  readonly #limit: number;
  #hasDrained = false;

  constructor(member: SimMember, world: World) {
    this.#member = member;
    this.#world = world;
    this.#limit = STOP_TIMEOUTS * member.settings.electionTimeoutMax;
    this.rules = new StopRules(member, world, this.#limit);
  }

  /** Hands the order to the replica. `exit` ends the process. */
  begin(at: number, exit: () => void): void {
    const world = this.#world;
    const onStep = (step: StopStep): void => {
      world.hosting += 1;
      world.note(`stop:${step}`);
      this.rules.onStopStep(step);
      if (step === 'drain') this.isDraining = true;
      else if (step === 'close') exit();
      world.hosting -= 1;
    };
    this.#member.replica!.stop(at, { deadline: at + this.#limit, onStep });
  }

  /** Called after each input. */
  afterInput(at: number, hasOpenRequests: () => boolean): void {
    if (this.isDraining && !this.#hasDrained && !hasOpenRequests()) {
      this.#hasDrained = true;
      this.rules.onDrained();
      this.#member.replica!.clientsDrained(at);
    }
    this.rules.onIdle(at);
  }
}
