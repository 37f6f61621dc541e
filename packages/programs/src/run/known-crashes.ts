/**
 * Restarts a program after a crash that the config lists as `known`, so that the crash does not
 * hide the bugs behind it.
 */
import type { FindingIdentity, Micros, Violation } from '../../../../sim/src/index.ts';
import {
  identityText,
  isBrokenAfterLimit,
  type KnownCrash,
  outcomeOfError,
  RunFindings,
  type RunOutcome,
  seconds,
} from '../../../../sim/src/index.ts';
import type { Host } from './host.ts';
import type { ProgramNemesis } from './nemesis.ts';
import { ALIVE } from './phases.ts';
import type { SeenRun } from './seen.ts';
import { type ProgramWorld, RESTART_DELAY } from './world.ts';

/** The run ends when so many starts of a host in a row were in vain. */
const MAX_FUTILE_STARTS = 3;

interface Restart {
  readonly host: string;
  readonly at: Micros;
  readonly violation: Violation;
  readonly identity: FindingIdentity;
  /** The number of operations that had succeeded by then. */
  readonly successes: number;
  /** How many starts of the host in a row were in vain, including the one that has ended here. */
  readonly futile: number;
}

export class KnownCrashes {
  findings = new RunFindings();
  readonly #world: ProgramWorld;
  readonly #seen: SeenRun;
  readonly #nemesis: ProgramNemesis;
  readonly #restarts: Restart[] = [];
  #last: FindingIdentity | undefined;

  constructor(world: ProgramWorld, seen: SeenRun, nemesis: ProgramNemesis) {
    this.#world = world;
    this.#seen = seen;
    this.#nemesis = nemesis;
  }

  /** Returns false if the run has to end at this crash. */
  admit({ name, options }: Host, violation: Violation): boolean {
    const identity = violation.identity();
    if (options.startup === undefined || !this.findings.isSetAside(identity)) return false;

    const { now } = this.#world;
    const { successes, healed } = this.#seen;
    const before = this.#restarts.findLast(({ host }) => host === name);
    // A fault may cause a crash at every start for as long as it lasts.
    const isCalm = Object.keys(this.#nemesis.strikes).length === 0;
    const isFutile = healed !== null || (isCalm && successes === (before?.successes ?? 0));
    const futile = isFutile ? (before?.futile ?? 0) + 1 : 0;
    if (futile >= MAX_FUTILE_STARTS) return false;

    this.#restarts.push({ host: name, at: now, violation, identity, successes, futile });
    if (healed !== null) {
      // As after any other fault, the time to recover counts from its end.
      this.#world.graceEnd = Math.max(this.#world.graceEnd, now + RESTART_DELAY);
      this.#seen.healed = this.#world.graceEnd / 1000;
    }
    return true;
  }

  /** Takes the outcome of the run. If the crashes have left it undecided, the first is reported. */
  conclude(outcome: RunOutcome): RunOutcome {
    const [first] = this.#restarts;
    const isUndecided = outcome.verdict === 'inconclusive' && !isBrokenAfterLimit(outcome.reason!);
    const ended = first !== undefined && isUndecided ? outcomeOfError(first.violation) : outcome;
    if (ended.rule === ALIVE && this.findings.isSetAside(ended.identity!))
      this.#last = ended.identity;
    return ended;
  }

  counts(): KnownCrash[] {
    const counts = new Map<string, KnownCrash>();
    const add = (identity: FindingIdentity, more: number, isCutShort: boolean): void => {
      const restarts = (counts.get(identityText(identity))?.restarts ?? 0) + more;
      counts.set(identityText(identity), { identity, restarts, isCutShort });
    };
    for (const { identity } of this.#restarts) add(identity, 1, false);
    if (this.#last !== undefined) add(this.#last, 0, true);
    return [...counts.values()];
  }

  /** Names the restarts, for the explanation of a later finding. */
  sentences(): string[] {
    const last = this.#restarts.at(-1);
    if (last === undefined) return [];
    const { length } = this.#restarts;
    const others = length === 1 ? '' : ` The run had ${length} such restarts.`;
    return [
      `At ${seconds(last.at)} ${last.host} was restarted after the known crash ${identityText(last.identity)}.${others}`,
    ];
  }
}
