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

type HandlerMetrics = { -readonly [Key in keyof HandlerStatus]: HandlerStatus[Key] };

/** A task that times out runs once more alone, and both must end well before an election. */
const SHARE_OF_ELECTION_TIMEOUT = 1 / 4;
/** The frames from here downwards are the member's. */
const MEMBER_FRAME = /[/\\]machine[/\\](dist|src)[/\\]tables[/\\](evaluation|effects|callers)\b/;
/** An error may quote a client's input of several MiB, also in lines that look like frames. */
const MAX_LOGGED_LENGTH = 4000;

type Kind = TransactionReport['kind'];

const CONSEQUENCES: Partial<Record<Kind, string>> = {
  effect: 'failed, and is tried again',
  caller: 'threw, so a token was refused',
};

export class TableSupervisor implements Supervisor {
  readonly timeout: number;
  readonly now = (): number => performance.now();
  wake!: Supervisor['wake'];
  propose!: Supervisor['propose'];
  onMigration?: NonNullable<Supervisor['onMigration']>;
  readonly #metrics = new Map<string, HandlerMetrics>();
  readonly #problems: Problems;
  readonly #log: EventLog;
  readonly #inTime: Supervisor['inTime'];

  constructor(electionTimeout: number, problems: Problems, log: EventLog) {
    this.timeout = Math.ceil(SHARE_OF_ELECTION_TIMEOUT * electionTimeout);
    this.#inTime = timeLimit(this.timeout).inTime;
    this.#problems = problems;
    this.#log = log;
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
    return this.#inTime(action);
  }

  onTransaction({ kind, name, milliseconds, outcome, error }: TransactionReport): void {
    if (kind === 'command' || kind === 'query' || kind === 'timer' || kind === 'effect') {
      const metrics = this.#metricsOf(kind, name);
      metrics[outcome] += 1;
      metrics.milliseconds += milliseconds;
    }
    if (error === undefined) return;

    const end = error.frames.findIndex((frame) => MEMBER_FRAME.test(frame));
    const frames = error.frames.slice(0, end === -1 ? undefined : end);
    const subject = subjectOf(kind, name);
    const message = error.message.slice(0, MAX_LOGGED_LENGTH / 4);
    const lines = [
      `${subject} ${CONSEQUENCES[kind] ?? 'failed, and changed nothing'}: ${message}`,
      ...frames,
    ];
    this.#log({
      type: 'MachineFailed',
      handler: subject,
      sentence: lines.join('\n').slice(0, MAX_LOGGED_LENGTH),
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

function subjectOf(kind: Kind, name: string): string {
  switch (kind) {
    case 'deadline':
      return `The timer ${name}`;
    case 'caller':
      return 'caller.fromToken';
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
  kind: Kind,
  name: string,
): readonly ['TIMER_FAILS' | 'MIGRATION_FAILS', string] | null {
  if (kind === 'timer' || kind === 'deadline') return ['TIMER_FAILS', name];
  if (kind === 'dry run') return ['MIGRATION_FAILS', ''];
  return kind === 'migration' || kind === 'catalog' ? ['MIGRATION_FAILS', name] : null;
}
