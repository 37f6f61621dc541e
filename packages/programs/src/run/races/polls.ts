/** Learns what the services send while no client is active, to tell their polls from their jobs. */
import type { Phase } from '../../../../../sim/src/index.ts';
import { patternOf } from '../../servers/changes/changes.ts';
import type { Answer, Statement } from '../../servers/sessions/session.ts';
import type { ProgramWorld } from '../world.ts';
import { isSql, statementShape } from './statements.ts';

/** These times are in µs. */
const JOB_DELAY = 1_000_000;
const LONGEST_PERIOD = 5_000_000;
const MARGIN = 100_000;

/** The key or the address tells a heartbeat from other commands and calls with the same name. */
function pollShape(statement: Statement): string {
  if (isSql(statement) || statement.text.startsWith('EVAL')) return statementShape(statement);
  return patternOf(statement.text.split(/[ ?]/, 2).join(':'));
}

export class Polls {
  /** Background work has ended when nothing has happened for this many µs. */
  quiet = JOB_DELAY + MARGIN;
  readonly #world: ProgramWorld;
  /** Holds the answers that each shape of statement gets when there is nothing to do. */
  readonly #idle = new Map<string, Set<string>>();
  /** Holds the time of the last answer for each shape, and is null unless the class is learning. */
  #answeredAt: Map<string, number> | null = null;

  constructor(world: ProgramWorld) {
    this.#world = world;
  }

  *learn(): Phase<void> {
    // The last statements of a service's start are no polls.
    yield { until: this.#world.now + MARGIN, isMet: null };
    this.#answeredAt = new Map();
    yield { until: this.#world.now + 2 * (LONGEST_PERIOD + MARGIN), isMet: null };
    this.#answeredAt = null;
  }

  onSent(statement: Statement): void {
    const last = this.#answeredAt?.get(pollShape(statement));
    // A worker of BullMQ runs a script after each blocking read, but a new job wakes it at once.
    if (last === undefined || statement.text.startsWith('EVAL')) return;
    const period = this.#world.now - last;
    if (period < LONGEST_PERIOD + MARGIN)
      this.quiet = Math.max(this.quiet, JOB_DELAY + period + MARGIN);
  }

  isIdle({ statement, text }: Answer): boolean {
    if (statement === null) return true;
    if (this.#answeredAt === null && this.#idle.size === 0) return false;
    const shape = pollShape(statement);
    if (this.#answeredAt !== null) {
      this.#answeredAt.set(shape, this.#world.now);
      this.#idle.set(shape, (this.#idle.get(shape) ?? new Set<string>()).add(text));
    }
    return this.#idle.get(shape)?.has(text) === true;
  }
}
