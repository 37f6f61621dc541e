/**
 * Chooses which finding a run reports. A run ends in the step of its first finding. If that finding
 * is listed as known, or the caller wants a different one, the step's remaining checks still run,
 * so that no finding is hidden.
 */
import { isRecord } from 'seedraft/codec';
import {
  type FindingIdentity,
  identityText,
  isSameFinding,
  knownEntryOf,
  type Sought,
} from '../violations/identity.ts';
import { MachineFailure } from '../violations/machine.ts';
import { Violation } from '../violations/violation.ts';
import { UserMistake } from './stop-reason.ts';

/**
 * The key under which `seeking` attaches a `Sought` to a user's system. A symbol survives object
 * spread, and cannot be mistaken for one of a protocol's options.
 */
const SOUGHT = Symbol('sought');

/** Wraps a user's system, so that its runs use `sought` to choose which finding to report. */
export function seeking<Own extends object>(own: Own, sought: Sought): Own {
  if (isRecord(own)) return { ...own, [SOUGHT]: sought };
  // Use a proxy, because a copy of a class instance would lack its methods and private fields.
  return new Proxy(own, {
    get(_, key) {
      const value: unknown = key === SOUGHT ? sought : Reflect.get(own, key);
      return typeof value === 'function' && !Object.hasOwn(own, key) ? value.bind(own) : value;
    },
  });
}

export const soughtBy = (own: object | undefined): Sought | undefined =>
  (own as { [SOUGHT]?: Sought } | undefined)?.[SOUGHT];

export class RunFindings {
  readonly #sought: Sought;
  readonly #known = new Map<string, FindingIdentity>();

  constructor(sought: Sought = {}) {
    this.#sought = sought;
  }

  /** Runs `action`. Meanwhile, this object decides whether checks continue after a finding. */
  during<T>(action: () => T): T {
    const outer = active;
    active = this;
    try {
      return action();
    } finally {
      active = outer;
    }
  }

  /** Notes a finding, and returns whether further checks are to run. */
  goesOnAfter(identity: FindingIdentity): boolean {
    const { known, wanted } = this.#sought;
    if (knownEntryOf(known, identity) === undefined)
      return wanted !== undefined && !isSameFinding(wanted, identity);
    this.#known.set(identityText(identity), identity);
    return true;
  }

  /** Prefers the wanted finding, then one that is not known. In a tie, the earlier finding wins. */
  prefers(later: FindingIdentity, earlier: FindingIdentity): boolean {
    const { known, wanted } = this.#sought;
    const rank = (one: FindingIdentity): number =>
      wanted && isSameFinding(wanted, one) ? 0 : knownEntryOf(known, one) ? 2 : 1;
    return rank(later) < rank(earlier);
  }

  /** Adds to a result the known findings that occurred in its run, other than the reported one. */
  listedIn<Result extends { readonly identity?: FindingIdentity }>(result: Result): Result {
    const reported = identityText(result.identity ?? {});
    const known = [...this.#known].flatMap(([text, one]) => (text === reported ? [] : one));
    return known.length === 0 ? result : { ...result, known };
  }
}

let active = new RunFindings();

type Finding = Violation | MachineFailure;

/** Holds a finding back until the other checks of its step have run. */
export class HeldFinding {
  finding: Finding | null = null;

  /** Stores a finding that a check has thrown. Rethrows it if no further checks need to run. */
  hold(thrown: unknown): void {
    const held = this.finding;
    // Ignore an error in a user's rule or model, since the held finding may have caused it.
    if (held !== null && thrown instanceof UserMistake) return;
    const isFinding = thrown instanceof Violation || thrown instanceof MachineFailure;
    if (!isFinding || !active.goesOnAfter(thrown.identity())) {
      this.finding = null;
      throw thrown;
    }
    if (held === null || active.prefers(thrown.identity(), held.identity())) this.finding = thrown;
  }

  attempt(check: () => void): void {
    try {
      check();
    } catch (thrown) {
      this.hold(thrown);
    }
  }

  /** Throws the finding, if one is held. */
  release(): void {
    const { finding } = this;
    if (finding === null) return;
    this.finding = null;
    throw finding;
  }
}
