/** Notes for a campaign that has passed, about bugs that its faults could not have shown. */
import type { UnitResult } from './unit.ts';

const CLIENTS =
  'clients are never paused or crashed, and their clocks are not stepped. If the code under test is in the client, as the holder of a lock is, run it as a program: see docs/services/libraries.md#code-that-must-survive-a-pause in the package.';

export class Unreached {
  /** By the index of a scenario: whether a fault has struck in any of its runs. */
  readonly #hasStruck = new Map<number, boolean>();
  readonly #swarms: readonly (string | null)[];
  #testsClients = false;

  /** `swarms` has an entry for each scenario: its file if it has a `swarm`, or else null. */
  constructor(swarms: readonly (string | null)[]) {
    this.#swarms = swarms;
  }

  take({ unit, tried, testsClients }: UnitResult): void {
    this.#testsClients ||= testsClients === true;
    if (tried === undefined) return;
    const scenario = unit % this.#swarms.length;
    if (!this.#hasStruck.get(scenario))
      this.#hasStruck.set(scenario, Object.keys(tried.faults).length > 0);
  }

  get notes(): string[] {
    const idle = this.#swarms.filter(
      (file, at) => file !== null && this.#hasStruck.get(at) === false,
    );
    return [
      ...idle.map(
        (file) =>
          `the swarm of ${file} struck no fault in any run, so this pass says nothing about its faults. Try more seeds, and check that they have a target: a fault of a process strikes no client, and no program that is spared.`,
      ),
      ...(this.#testsClients ? [CLIENTS] : []),
    ];
  }
}
