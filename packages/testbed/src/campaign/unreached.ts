/** Notes for a campaign that has passed, about bugs that its faults could not have shown. */
import type { UnitResult } from './unit.ts';

const CLIENTS =
  'clients are never paused or crashed, and their clocks are not stepped. If the code under test is in the client, as the holder of a lock is, run it as a program: see docs/services/libraries.md#code-that-must-survive-a-pause in the package.';

/** These are settings of a whole run, which `tried` does not count as faults. */
export const OF_MESSAGES = ['drop', 'duplicate', 'reorder', 'corrupt', 'truncate'];

export class Unreached {
  /** By the index of a scenario: whether a fault has struck in any of its runs. */
  readonly #hasStruck = new Map<number, boolean>();
  /** The scenarios in whose runs single messages were disturbed. */
  readonly #disturbed = new Set<number>();
  readonly #swarms: readonly (string | null)[];
  #testsClients = false;

  /** `swarms` has an entry for each scenario: its file if it has a `swarm`, or else null. */
  constructor(swarms: readonly (string | null)[]) {
    this.#swarms = swarms;
  }

  take({ unit, tried, faults, testsClients }: UnitResult): void {
    this.#testsClients ||= testsClients === true;
    if (tried === undefined) return;
    // A scenario that is listed several times counts under its first index.
    const scenario = this.#swarms.indexOf(this.#swarms[unit % this.#swarms.length]!);
    if (OF_MESSAGES.some((name) => faults[name])) this.#disturbed.add(scenario);
    if (!this.#hasStruck.get(scenario))
      this.#hasStruck.set(scenario, Object.keys(tried.faults).length > 0);
  }

  get notes(): string[] {
    const idle = this.#swarms.flatMap((file, at) => {
      if (file === null || this.#hasStruck.get(at) !== false || !this.#disturbed.has(at)) return [];
      return `the swarm of ${file} disturbed only single messages, so this pass says nothing about its other faults. Try more seeds, and check that those faults have a target: faults such as crash and pause never strike a client, or a program that the scenario spares.`;
    });
    return [...idle, ...(this.#testsClients ? [CLIENTS] : [])];
  }
}
