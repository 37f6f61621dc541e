/**
 * Chooses which finding (a bug that a check has detected) a run reports. A run ends in the first
 * step in which a check fails. The user may have listed that bug as `known`, or the caller may be
 * trying to reproduce a different one. In these cases the step's remaining checks still run, so
 * that the first bug does not hide another. If the known bug has broken one of the user's rules or
 * invariants, the whole run goes on, with that one muted.
 */
import { isRecord } from '../../../packages/codec/src/index.ts';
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
 * The key under which `seeking` stores its argument `sought` on the system under test. A symbol
 * survives object spread, and cannot be mistaken for one of a protocol's options.
 */
const SOUGHT = Symbol('sought');

/**
 * Attaches `sought` to the system under test, without changing the original. If a run of the
 * returned system finds several bugs, `sought` decides which one is reported.
 */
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

/** Returns the system for a campaign or a scenario's test, whose runs go on after known findings. */
export const passingKnown = <Own extends object | undefined>(
  own: Own,
  known: Sought['known'],
): Own => (own && known?.length ? seeking(own, { known, passesKnown: true }) : own);

export class RunFindings {
  readonly #sought: Sought;
  /** Null if nothing is muted, as in a search, which goes on from other states instead. */
  readonly #muted: Set<string> | null;
  readonly #known = new Map<string, FindingIdentity>();

  constructor(sought: Sought = {}, { mayMute = false } = {}) {
    this.#sought = sought;
    const goesOn = !sought.endsAtKnown && (sought.passesKnown || sought.wanted !== undefined);
    this.#muted = mayMute && goesOn ? new Set() : null;
  }

  /**
   * Runs `action`. If a check fails during `action`, this object decides whether the remaining
   * checks still run.
   */
  during<T>(action: () => T): T {
    const outer = active;
    active = this;
    try {
      return action();
    } finally {
      active = outer;
    }
  }

  /**
   * Call this when a check has found a bug. Returns true if the remaining checks should still run:
   * the user has listed the bug as `known`, or the caller is looking for a different one.
   */
  goesOnAfter(identity: FindingIdentity): boolean {
    const { known, wanted } = this.#sought;
    if (knownEntryOf(known, identity) === undefined)
      return wanted !== undefined && !isSameFinding(wanted, identity);
    this.#known.set(identityText(identity), identity);
    return true;
  }

  isKnown(identity: FindingIdentity): boolean {
    return knownEntryOf(this.#sought.known, identity) !== undefined;
  }

  /** Whether the user has listed this bug as `known`, and the caller is not looking for it. */
  isSetAside(identity: FindingIdentity): boolean {
    const { wanted } = this.#sought;
    if (wanted !== undefined && isSameFinding(wanted, identity)) return false;
    return this.isKnown(identity) && this.goesOnAfter(identity);
  }

  /**
   * Call this when the user's rule or invariant `name` is broken. Returns true if the finding is
   * known, so that the run goes on without that rule. A rule that the caller needs is never muted.
   */
  mute(name: string, identity: FindingIdentity): boolean {
    const { wanted } = this.#sought;
    const isNeeded = wanted && (wanted.invariant ?? wanted.rule) === name;
    if (this.#muted === null || isNeeded || !this.isSetAside(identity)) return false;
    this.#muted.add(name);
    return true;
  }

  get hasMuted(): boolean {
    return (this.#muted?.size ?? 0) > 0;
  }

  isMuted(name: string): boolean {
    return this.#muted?.has(name) === true;
  }

  /**
   * Whether to report `later` instead of `earlier`. The bug that the caller wants to reproduce
   * ranks first, and bugs that the user has listed as `known` rank last. In a tie, `earlier` wins.
   */
  prefers(later: FindingIdentity, earlier: FindingIdentity): boolean {
    const { known, wanted } = this.#sought;
    const rank = (one: FindingIdentity): number =>
      wanted && isSameFinding(wanted, one) ? 0 : knownEntryOf(known, one) ? 2 : 1;
    return rank(later) < rank(earlier);
  }

  /**
   * Sets `known` in the result to the bugs that the run hit and that the user has listed as known.
   * The bug that the result itself reports is left out.
   */
  listedIn<Result extends { readonly identity?: FindingIdentity }>(result: Result): Result {
    const reported = identityText(result.identity ?? {});
    const known = [...this.#known].flatMap(([text, one]) => (text === reported ? [] : one));
    return known.length === 0 ? result : { ...result, known };
  }
}

let active = new RunFindings();

type Finding = Violation | MachineFailure;

/** Delays the error of a failed check until the other checks of the same step have run. */
export class HeldFinding {
  finding: Finding | null = null;

  /**
   * Stores a finding that a check has thrown. Rethrows it if no further checks need to run. If the
   * check is the user's `rule` or invariant, a known finding mutes that rule instead.
   */
  hold(thrown: unknown, rule?: string): void {
    const held = this.finding;
    // If an earlier check has already found a bug, ignore an error in the user's rule or model. The
    // bug may have caused that error.
    if ((held !== null || active.hasMuted) && thrown instanceof UserMistake) return;
    const isFinding = thrown instanceof Violation || thrown instanceof MachineFailure;
    if (isFinding && rule !== undefined && active.mute(rule, thrown.identity())) return;
    if (!isFinding || !active.goesOnAfter(thrown.identity())) {
      this.finding = null;
      throw thrown;
    }
    if (held === null || active.prefers(thrown.identity(), held.identity())) this.finding = thrown;
  }

  /** Runs a check, unless it is a `rule` that has been muted. */
  attempt(check: () => void, rule?: string): void {
    if (rule !== undefined && this.isMuted(rule)) return;
    try {
      check();
    } catch (thrown) {
      this.hold(thrown, rule);
    }
  }

  isMuted(rule: string): boolean {
    return active.isMuted(rule);
  }

  /** Throws the finding, if one is held. */
  release(): void {
    const { finding } = this;
    if (finding === null) return;
    this.finding = null;
    throw finding;
  }
}
