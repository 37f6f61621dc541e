/**
 * What a real member adds to a definition with tables: a timeout for the user's code, the log and
 * the problems for its failures, and the counts for the metrics. `wake` and `propose` are set once
 * there is a driver, without which no live query or effect can call them.
 */
import type { Supervisor, TransactionKind, TransactionReport } from 'seedraft/replica';
import type { HandlerStatus } from 'seedraft/wire';
import type { EventLog } from '../runtime/events.ts';
import type { Problems } from '../runtime/problems.ts';
import { timeLimit } from '../runtime/time-limit.ts';
import { type CodeTracer, describeCode, describeError } from '../runtime/user-code.ts';

type HandlerMetrics = { -readonly [Key in keyof HandlerStatus]: HandlerStatus[Key] };

/** A task that times out runs once more alone, and both must end well before an election. */
const SHARE_OF_ELECTION_TIMEOUT = 1 / 4;

type Kind = TransactionReport['kind'];

const CONSEQUENCES: Partial<Record<Kind, string>> = {
  effect: 'failed, and is tried again',
  caller: 'threw, so a token was refused',
};

export class TableSupervisor implements Supervisor {
  readonly timeout: number;
  readonly now = (): number => performance.now();
  readonly around: Supervisor['around'];
  wake!: Supervisor['wake'];
  propose!: Supervisor['propose'];
  onMigration?: NonNullable<Supervisor['onMigration']>;
  readonly #metrics = new Map<string, HandlerMetrics>();
  readonly #problems: Problems;
  readonly #log: EventLog;
  readonly #tracer: CodeTracer | undefined;
  readonly #inTime: Supervisor['inTime'];

  constructor(electionTimeout: number, problems: Problems, log: EventLog, tracer?: CodeTracer) {
    this.timeout = Math.ceil(SHARE_OF_ELECTION_TIMEOUT * electionTimeout);
    this.#inTime = timeLimit(this.timeout).inTime;
    this.#problems = problems;
    this.#log = log;
    this.#tracer = tracer;
    this.around = tracer?.around;
  }

  get metrics(): readonly HandlerStatus[] {
    return Array.from(this.#metrics.values(), (metrics) => ({ ...metrics }));
  }

  inTime(action: () => void): boolean {
    // The timeout is in real time, which must not enter a simulated run.
    if (process.env.SEEDRAFT_SIMULATION !== undefined) {
      action();
      return true;
    }
    if (this.#inTime(action)) return true;
    // The stop has skipped the end of `around`.
    this.#tracer?.leave();
    return false;
  }

  onTransaction({ kind, name, milliseconds, outcome, error }: TransactionReport): void {
    if (kind === 'command' || kind === 'query' || kind === 'timer' || kind === 'effect') {
      const metrics = this.#metricsOf(kind, name);
      metrics[outcome] += 1;
      metrics.milliseconds += milliseconds;
    }
    if (error === undefined) return;

    const subject = describeCode(kind, name);
    const consequence = CONSEQUENCES[kind] ?? 'failed, and changed nothing';
    this.#log({
      type: 'MachineFailed',
      handler: subject,
      sentence: describeError(`${subject} ${consequence}`, error),
    });
    // The error may quote rows, and problems are shown to anyone.
    const problem = problemOf(kind, name);
    if (problem !== null)
      this.#problems.raise(
        ...problem,
        `${subject} fails, and is tried again. This member's log has the error: correct the machine or the rows, or roll back.`,
      );
  }

  onRecovered(kind: TransactionKind, name: string): void {
    const problem = problemOf(kind, name);
    if (problem !== null) this.#problems.clear(...problem);
  }

  #metricsOf(kind: HandlerMetrics['kind'], name: string): HandlerMetrics {
    const key = `${kind} ${name}`;
    let metrics = this.#metrics.get(key);
    if (metrics === undefined) {
      metrics = { kind, name, ok: 0, rejected: 0, failed: 0, milliseconds: 0 };
      this.#metrics.set(key, metrics);
    }
    return metrics;
  }
}

function problemOf(
  kind: Kind,
  name: string,
): readonly ['TIMER_FAILS' | 'MIGRATION_FAILS', string] | null {
  if (kind === 'timer' || kind === 'deadline') return ['TIMER_FAILS', name];
  if (kind === 'dry run') return ['MIGRATION_FAILS', ''];
  return kind === 'migration' || kind === 'catalog' ? ['MIGRATION_FAILS', name] : null;
}
