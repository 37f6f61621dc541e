/**
 * What a real member adds to a definition with tables: a timeout for the user's code, the log and
 * the problems for its failures, and the counts for the metrics.
 */
import { createContext, Script } from 'node:vm';
import type { Supervisor, TransactionKind, TransactionReport } from 'seedraft/replica';
import type { EventLog } from '../runtime/events.ts';
import type { Problems } from '../runtime/problems.ts';

/** The runs of one command, query or timer on this member. */
export interface HandlerMetrics {
  readonly kind: 'command' | 'query' | 'timer';
  readonly name: string;
  ok: number;
  rejected: number;
  failed: number;
  milliseconds: number;
}

/** A task that times out runs once more alone, and both must end well before an election. */
const SHARE_OF_ELECTION_TIMEOUT = 1 / 4;
/** The frames from here downwards are the member's. */
const MEMBER_FRAME = /[/\\]machine[/\\](dist|src)[/\\]tables[/\\]evaluation[/\\]/;

export class TableSupervisor implements Supervisor {
  readonly timeout: number;
  readonly now = (): number => performance.now();
  readonly #metrics = new Map<string, HandlerMetrics>();
  readonly #problems: Problems;
  readonly #log: EventLog;
  readonly #script = new Script('action()');
  readonly #context = createContext({ action: null });

  constructor(electionTimeout: number, problems: Problems, log: EventLog) {
    this.timeout = Math.ceil(SHARE_OF_ELECTION_TIMEOUT * electionTimeout);
    this.#problems = problems;
    this.#log = log;
  }

  get metrics(): readonly HandlerMetrics[] {
    return [...this.#metrics.values()];
  }

  inTime(action: () => void): boolean {
    // The timeout is in real time, which must not enter a simulated run.
    if (process.env.SEEDRAFT_SIMULATION !== undefined) {
      action();
      return true;
    }
    this.#context.action = action;
    try {
      this.#script.runInContext(this.#context, { timeout: this.timeout, displayErrors: false });
      return true;
    } catch (thrown) {
      if ((thrown as NodeJS.ErrnoException | null)?.code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT')
        throw thrown;
      return false;
    } finally {
      this.#context.action = null;
    }
  }

  onTransaction({ kind, name, milliseconds, outcome, error }: TransactionReport): void {
    if (kind === 'command' || kind === 'query' || kind === 'timer') {
      const metrics = this.#metricsOf(kind, name);
      metrics[outcome] += 1;
      metrics.milliseconds += milliseconds;
    }
    if (error === undefined) return;

    const end = error.frames.findIndex((frame) => MEMBER_FRAME.test(frame));
    const frames = error.frames.slice(0, end === -1 ? undefined : end);
    const sentence = [
      `${subjectOf(kind, name)} failed, and changed nothing: ${error.message}`,
      ...frames,
    ].join('\n');
    this.#log({ type: 'MachineFailed', sentence });
    // The error may quote rows, and problems are shown to anyone.
    const problem = problemOf(kind, name);
    if (problem !== null)
      this.#problems.raise(
        ...problem,
        `${subjectOf(kind, name)} fails, and is tried again. This member's log has the error: correct the machine or the rows, or roll back.`,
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

function subjectOf(kind: TransactionKind, name: string): string {
  switch (kind) {
    case 'deadline':
      return `The timer ${name}`;
    case 'catalog':
      return 'Recording the tables and fields of this version';
    case 'migration':
    case 'dry run':
      return `The ${kind} of ${name || 'the fields'}`;
    default:
      return `The ${kind} ${name}`.trim();
  }
}

function problemOf(
  kind: TransactionKind,
  name: string,
): readonly ['TIMER_FAILS' | 'MIGRATION_FAILS', string] | null {
  if (kind === 'timer' || kind === 'deadline') return ['TIMER_FAILS', name];
  return kind === 'command' || kind === 'query'
    ? null
    : ['MIGRATION_FAILS', kind === 'dry run' ? '' : name];
}
