/**
 * The machine of a simulated member with tables: the real one, which tells the reference what it
 * has evaluated, applied and answered. Its entries carry the number of their evaluation.
 */
import type { Evaluation } from 'seedraft/replica';
import {
  type Answer,
  type EntryWithSteps,
  encodeAnswer,
  type HandlerContext,
  IndexNotBuilt,
  type Outcome,
  type Request,
  TableMachine,
  type Task,
} from '#machine';
import type { DatedTimers } from '#simulator';
import { EMPTY_READ } from '../workload.ts';
import type { Ran, TableReference } from './reference.ts';
import { NO_CONDITIONS, type Version } from './version.ts';

const NUMBER_BYTES = 8;
/**
 * The longest wait of a leader before it tries a timer again: for an index, and after a failure.
 */
const RETRY = { index: 1_000, failure: 60_000 };

export class TableMember extends TableMachine implements DatedTimers {
  readonly #reference: TableReference;
  readonly #version: Version;
  /** The tasks of the running evaluation or query. */
  readonly #ran = new Map<Task, Ran>();
  #maxBytes = Infinity;
  /** Until this date, timers that are due may be waiting. */
  #retriesUntil = -Infinity;

  constructor(reference: TableReference, version: Version) {
    super(version.spec, version.spec.state());
    this.#reference = reference;
    this.#version = version;
    this.executor.around = (task, run) => this.#around(task, run);

    const { evaluate, write } = this.evaluation;
    const checked: Partial<Evaluation> = {
      evaluate: (proposals, context) => {
        this.#maxBytes = context.maxBytes - NUMBER_BYTES;
        const evaluated = evaluate(proposals, { ...context, maxBytes: this.#maxBytes });
        const entries = evaluated.entries.map((entry) => this.#numbered(entry as EntryWithSteps));
        this.#ran.clear();
        return { ...evaluated, entries };
      },
      write: (numbered, index) => {
        const [number, change] = numbered as [number, unknown];
        reference.follow(number, change, index);
        write(change, index);
      },
    };
    Object.assign(this.evaluation, checked);
  }

  /** The rows as they are stored. They come from the reference, so that no disk is read. */
  get state(): object {
    return this.#reference.stateAt(this.rows.head.index);
  }

  inspect(read: (state: object) => void): void {
    const { index, date } = this.rows.head;
    const { failure } = this.#version.inspect('settled', this.#reference.rowsAt(index), date, read);
    if (failure !== null) throw failure.thrown;
  }

  untilFarDeadline(): number {
    return this.#reference.untilFarDeadline();
  }

  override query(query: unknown, context: HandlerContext): Answer {
    if ((query as Request)[0] === EMPTY_READ.f) return encodeAnswer(null);
    this.#maxBytes = Infinity;
    const answer = super.query(query, context);
    for (const ran of this.#ran.values())
      this.#reference.checkQuery(this.#version, ran, this.rows.head.index);
    this.#ran.clear();
    return answer;
  }

  #around(task: Task, run: () => Outcome): Outcome {
    const reference = this.#reference;
    const seed = reference.seedOf(task, this.rows.head.index);
    const outcome = reference.guarded(task, () => this.#version.around(task, seed, run));
    if (task.kind === 'dry run') {
      if (outcome.failure !== null) reference.judge(this.#version, task, outcome.failure.thrown);
      return outcome;
    }

    const dryRun = this.evaluation.dryRun() as { changedIndexes: ReadonlySet<string> } | null;
    const changedIndexes = dryRun ? new Set(dryRun.changedIndexes) : NO_CONDITIONS.changedIndexes;
    this.#ran.set(task, { task, outcome, seed, maxBytes: this.#maxBytes, changedIndexes });
    if (outcome.failure !== null && (task.kind === 'timer' || task.kind === 'deadline')) {
      const wait = outcome.failure.thrown instanceof IndexNotBuilt ? RETRY.index : RETRY.failure;
      this.#retriesUntil = Math.max(this.#retriesUntil, task.time + wait);
    }
    return outcome;
  }

  #numbered(entry: EntryWithSteps): EntryWithSteps {
    const [date] = entry.change as [number];
    const number = this.#reference.evaluated({
      version: this.#version,
      steps: entry.steps.map(({ task, outcome }) => ({
        ran: this.#ran.get(task)!,
        kept: outcome!,
      })),
      results: entry.results as Answer[],
      date,
      isBehind: entry.isBehind || date <= this.#retriesUntil,
    });
    return { ...entry, change: [number, entry.change] };
  }
}
