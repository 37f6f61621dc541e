import { UserMistake } from '../engine/stop-reason.ts';
import { FIRST_DATE } from '../plan/wall-clocks.ts';
import { type Substitutes, withSubstitutes } from '../time/access.ts';
import { escapeOf, isIdLibraryAtWork } from '../time/id-libraries.ts';
import { SUBSTITUTES } from '../time/substitutes.ts';

interface Draw {
  integer(lowest: number, highest: number): number;
}

/**
 * Serves the libraries for ids in one member or client of a protocol, from its `draw`. Other code
 * must still take the time from its input, and random values from `draw`.
 */
export class ProtocolIds {
  readonly #draw: Draw;
  #timeOrigin: number | undefined;

  constructor(draw: Draw) {
    this.#draw = draw;
  }

  /** `at` is the member's clock in ms. It counts from 0, unless the scenario gives a date. */
  during<T>(at: number, action: () => T): T {
    const substitutes: Substitutes = (name) => {
      // Each boot has another origin, since a protocol may tell boots apart by it.
      if (name === 'performance.timeOrigin')
        return () => (this.#timeOrigin ??= FIRST_DATE - this.#draw.integer(0, 1_000_000_000));
      const substitute = SUBSTITUTES.get(name);
      if (substitute === undefined || !isIdLibraryAtWork(substitutes)) return undefined;
      const clocks = () => ({ date: FIRST_DATE + (at % FIRST_DATE), uptime: at });
      const word = (): number => this.#draw.integer(0, 0xffff_fffe);
      return (...given) => substitute({ clocks, word }, ...given);
    };
    const result = withSubstitutes(substitutes, action);
    const cause = escapeOf(substitutes);
    if (cause === null) return result;
    throw new UserMistake(`the protocol has called ${cause}`);
  }
}
