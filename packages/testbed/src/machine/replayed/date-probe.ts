/** Warns of a handler that compares the cluster time with a date from an input. */
import { inputOf, type Request } from '../../../../machine/src/index.ts';
import { NO_DATE, type Watch } from '../checks/watch.ts';
import { comparesTimeWithDate, hasDate } from '../look-ahead.ts';
import type { MemberState } from '../progress.ts';

/** Only the calls with these ordinals are probed, since a probe copies the state three times. */
const PROBED_CALLS = new Set([1, 2, 3, 4, 6, 8, 12, 16, 24, 32]);

export class DateProbe {
  readonly #watch: Watch;
  readonly #calls = new Map<string, number>();
  #hasDates = false;

  constructor(watch: Watch) {
    this.#watch = watch;
  }

  /** Called before a member runs an operation. */
  before(member: MemberState, request: Request): void {
    const [name] = request;
    const call = (this.#calls.get(name) ?? 0) + 1;
    this.#calls.set(name, call);
    if (!PROBED_CALLS.has(call)) return;

    this.#hasDates ||= hasDate(inputOf(request));
    if (!this.#hasDates || !this.#watch.quietly(() => comparesTimeWithDate(member, request)))
      return;
    this.#watch.warn(
      `${name} date`,
      () =>
        `${name} compares the cluster time with a date, which the cluster time never reaches. ${NO_DATE}`,
    );
  }
}
