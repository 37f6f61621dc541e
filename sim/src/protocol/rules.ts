/**
 * The rules of a protocol in one run: each has its own watcher, which is called after every event
 * with the state of all members. If a rule throws anything except a violation or a failed
 * assertion, that is an error in the rule, and says nothing about the protocol.
 */

import { isError } from '../../../packages/codec/src/index.ts';
import { HeldFinding } from '../engine/findings.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import { askRule } from '../engine/user-rule.ts';
import { runUserCode } from '../machine/system.ts';
import { Violation } from '../violations/violation.ts';
import {
  NOTHING_TO_CHECK,
  type Protocol,
  type ProtocolEvent,
  type ProtocolView,
  type ProtocolWatcher,
} from './protocol.ts';
import { ClusterView, type ViewedWorld } from './views.ts';

interface ActiveRule {
  readonly name: string;
  readonly watcher: ProtocolWatcher;
  /** The rule's name in error messages. */
  readonly title: string;
  /** Calls `check` with the latest event. */
  readonly ask: () => unknown;
  checks: number;
}

export class ProtocolRules {
  readonly #rules: readonly ActiveRule[];
  readonly #view: ProtocolView;
  readonly #held = new HeldFinding();
  readonly #only: readonly string[] | undefined;
  /** Whether the user wrote any of the rules. */
  readonly hasUserRule: boolean;
  #event: ProtocolEvent | null = null;

  constructor({ rules = [] }: Protocol, world: ViewedWorld, only: readonly string[] | undefined) {
    const chosen = rules.filter(
      (rule) => only?.some((name) => name === rule.name || rule.definitionOf?.(name)) ?? true,
    );
    this.#only = only;
    this.hasUserRule = chosen.some(({ builtIn }) => builtIn === undefined);
    this.#rules = chosen.map((rule) => {
      const watcher = runUserCode(`watch() of the rule ${rule.name}`, () => rule.watch());
      const title = `the rule ${rule.name}`;
      const ask = (): unknown => watcher.check!(this.#view, this.#event!);
      if (isWatcher(watcher)) return { name: rule.name, watcher, title, ask, checks: 0 };
      throw new UserMistake(
        `watch() of the rule ${rule.name} must return { check(view, event) }, { end(view) }, or both`,
      );
    });

    this.#view = new ClusterView(world);
  }

  get hasEnd(): boolean {
    return this.#rules.some(({ watcher }) => watcher.end !== undefined);
  }

  after(event: ProtocolEvent): void {
    this.#event = event;
    for (const active of this.#rules)
      if (active.watcher.check !== undefined) this.#check(active, active.ask);
    this.#held.release();
  }

  end(): void {
    for (const active of this.#rules) {
      const { watcher } = active;
      if (watcher.end !== undefined) this.#check(active, () => watcher.end!(this.#view));
    }
    this.#held.release();
  }

  #check(active: ActiveRule, ask: () => unknown): void {
    if (this.#held.isMuted(active.name)) return;
    try {
      if (assertHolds(active.name, active.title, ask)) active.checks += 1;
    } catch (thrown) {
      this.#held.hold(thrown, active.name);
      active.checks += 1;
    }
    this.#holdFound(active.watcher);
  }

  #holdFound({ found }: ProtocolWatcher): void {
    if (found === undefined || found.length === 0) return;
    for (const one of found.splice(0))
      if (this.#isChosen(one.rule) && !this.#held.isMuted(one.rule)) this.#held.hold(one, one.rule);
  }

  #isChosen(name: string): boolean {
    return this.#only?.includes(name) ?? true;
  }

  finish(): void {
    for (const { title, watcher } of this.#rules) {
      askRule(title, () => watcher.finish?.());
      this.#holdFound(watcher);
    }
    this.#held.release();
  }

  checks(): Record<string, number> {
    const all = this.#rules.flatMap(({ name, checks, watcher }) =>
      Object.entries(watcher.checks ?? { [name]: checks }),
    );
    return Object.fromEntries(all.filter(([name]) => this.#isChosen(name)));
  }
}

/**
 * Runs a check of the rule, and returns whether it had anything to check. The answer false is
 * refused because it is ambiguous: a predicate returns it for a violation, and `isBad && fail()`
 * for a pass.
 */
export function assertHolds(rule: string, what: string, check: () => unknown): boolean {
  const answer = askRule(what, check);
  if (answer === undefined || answer === true) return true;
  if (answer === false) {
    throw new UserMistake(
      `${what} returned false, which is ambiguous. If the rule is broken, return a message, as in: return holds || 'what is wrong'. If there was nothing to check, return NOTHING_TO_CHECK, which you import from 'seedraft'`,
    );
  }
  const message = isError(answer) ? answer.message : answer;
  if (typeof message === 'string' && message !== '') throw new Violation(rule, message);
  return answer !== NOTHING_TO_CHECK;
}

function isWatcher(watcher: ProtocolWatcher | undefined): boolean {
  const given = [watcher?.check, watcher?.end].filter((method) => method !== undefined);
  return given.length > 0 && given.every((method) => typeof method === 'function');
}
