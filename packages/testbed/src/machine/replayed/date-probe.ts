/** Finds a handler that compares the cluster time with a date from an input. */
import { MachineFailure, TIMER_HORIZON } from '../../../../../sim/src/index.ts';
import { inputOf, type Request } from '../../../../machine/src/index.ts';
import { NO_DATE, type Watch } from '../checks/watch.ts';
import { comparesTimeWithDate, datesIn } from '../look-ahead.ts';
import type { MemberState } from '../progress.ts';
import { showRequest } from '../view.ts';

/** Only the calls with these ordinals are probed, since a probe copies the state three times. */
const PROBED_CALLS = new Set([1, 2, 3, 4, 6, 8, 12, 16, 24, 32]);

export class DateProbe {
  readonly #watch: Watch;
  readonly #calls = new Map<string, number>();
  readonly #dates = new Set<number>();

  constructor(watch: Watch) {
    this.#watch = watch;
  }

  /** Called before a member runs an operation. Throws MachineFailure. */
  before(member: MemberState, request: Request, index: number): void {
    const [name] = request;
    const call = (this.#calls.get(name) ?? 0) + 1;
    this.#calls.set(name, call);
    if (!PROBED_CALLS.has(call)) return;

    for (const date of datesIn(inputOf(request))) this.#dates.add(date);
    const compares = (times?: number[]): boolean =>
      this.#watch.quietly(() => comparesTimeWithDate(member, request, times));
    if (this.#dates.size === 0 || !compares()) return;

    const what = 'compares the cluster time with a date, which the cluster time never reaches.';
    // A long duration looks the same, unless the behaviour changes exactly at a date of an input.
    if (
      [...this.#dates].some(
        (date) => date > TIMER_HORIZON && compares([date - 2, date - 1, date + 1]),
      )
    ) {
      const operation = showRequest(request);
      const finding = { problem: `${operation} ${what}`, advice: `${NO_DATE}.`, operation };
      throw new MachineFailure(index, 'MACHINE.date', finding);
    }
    this.#watch.warn(`${name} date`, () => `${name} ${what} ${NO_DATE}`);
  }
}
