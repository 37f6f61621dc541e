/**
 * Supervises a definition with tables on a real member: it limits the time of user code, reports
 * failures in the log and as problems, and counts runs for the metrics. `wake`, `propose` and `stop`
 * are set when the driver is created; no handler can run before that.
 */
import {
  type Evaluation,
  type ReportedEffect,
  type Supervisor,
  type TransactionKind,
  type TransactionReport,
  timeLimitsOf,
  type UserCode,
  type Work,
} from '../../../replica/src/index.ts';
import type { HandlerStatus } from '../../../wire/src/index.ts';
import type { EventLog } from '../runtime/events.ts';
import { cheapestWatchdog } from '../runtime/hard-stop.ts';
import { hiddenErrorLog } from '../runtime/hidden-errors.ts';
import type { Problems } from '../runtime/problems.ts';
import { type TimeLimit, timeLimit } from '../runtime/time-limit.ts';
import { type CodeTracer, describeCode, describeError } from '../runtime/user-code.ts';
import { HeldWorkReport } from './held-work-report.ts';
import { MachineReloader, type ReloaderContext } from './machine-reloader.ts';

type HandlerMetrics = { -readonly [Key in keyof HandlerStatus]: HandlerStatus[Key] };

type Kind = TransactionReport['kind'];

const CONSEQUENCES: Partial<Record<Kind, string>> = {
  effect: 'failed, and is tried again',
  caller: 'failed, so a request was refused',
};

const NO_ENDS: readonly Work[] = [];

const RELOADS =
  " The state machine's files are now reloaded, so their top-level code runs again. Keep connection pools, timers and open files on globalThis, or each hard stop leaks them.";

export class TableSupervisor implements Supervisor {
  readonly now = (): number => this.#limit.now();
  readonly cpuTime = (): number => this.#limit.cpuTime();
  readonly around: Supervisor['around'];
  readonly hideError: Supervisor['hideError'];
  wake!: Supervisor['wake'];
  propose!: Supervisor['propose'];
  stop!: (thrown: unknown) => void;
  onMigration?: NonNullable<Supervisor['onMigration']>;
  hardStops = 0;
  readonly #metrics = new Map<string, HandlerMetrics>();
  readonly #problems: Problems;
  readonly #log: EventLog;
  readonly #tracer: CodeTracer | undefined;
  readonly #limit: TimeLimit;
  readonly #reloader: MachineReloader;
  #lastStopped: UserCode | null = null;
  readonly #held: HeldWorkReport | undefined;

  constructor(electionTimeout: number, machine: Evaluation, context: ReloaderContext) {
    const { timeout, hardStop } = timeLimitsOf(electionTimeout);
    this.#limit = timeLimit(timeout, hardStop, cheapestWatchdog);
    this.#reloader = new MachineReloader(machine, context, (thrown) => {
      // Otherwise the same work would stop this member again after each restart.
      const code = this.#lastStopped;
      if (code?.item !== undefined)
        this.setEnds([...this.ends, { kind: code.kind, name: code.name, item: code.item }]);
      this.stop(thrown);
    });
    this.#problems = context.problems;
    this.#log = context.log;
    this.#tracer = context.options.codeTracer;
    this.around = this.#tracer?.around;
    const ends = this.#tracer?.ends;
    this.#held = ends && new HeldWorkReport(context, ends.file);
    this.hideError = context.options.isDev ? undefined : hiddenErrorLog(context.log);
  }

  get timeout(): number {
    return this.#limit.timeout;
  }

  get reloading(): Promise<void> | null {
    return this.#reloader.pending;
  }

  get ends(): readonly Work[] {
    return this.#tracer?.ends?.list ?? NO_ENDS;
  }

  setEnds(ends: readonly Work[]): void {
    this.#tracer?.ends?.set(ends);
  }

  onHeld(work: Work, key: string): void {
    this.#held?.note(work, key);
  }

  get metrics(): readonly HandlerStatus[] {
    return Array.from(this.#metrics.values(), (metrics) => ({ ...metrics }));
  }

  inTime(action: () => void): boolean {
    if (this.#limit.inTime(action)) return true;
    // The hard stop has skipped the cleanup in `around`, so it is done here.
    this.#tracer?.leave();
    return false;
  }

  onHardStop(code: UserCode | null): void {
    this.hardStops += 1;
    this.#lastStopped = code;
    if (code?.item !== undefined) this.#tracer?.ends?.suspect({ ...code, item: code.item });
    const handler = code === null ? 'Code of the machine' : describeCode(code.kind, code.name);
    const isReloading = this.#reloader.begin(code !== null && code.kind !== 'bookkeeping');
    const sentence = `${handler} was terminated by a hard stop, which skips finally blocks. It ran for too long, or the host paused this member.${isReloading ? RELOADS : ''}`;
    this.#log({ type: 'HardStop', code: 'HARD_STOP', handler, sentence });
  }

  onTransaction({
    kind,
    name,
    milliseconds,
    outcome,
    error,
    row,
    effect,
  }: TransactionReport): void {
    if (kind === 'command' || kind === 'query' || kind === 'timer' || kind === 'effect') {
      const metrics = this.#metricsOf(kind, name);
      metrics[outcome] += 1;
      metrics.milliseconds += milliseconds;
    }
    if (error === undefined) return;

    const subject = describeCode(kind, name);
    const consequence = effect?.isLastAttempt
      ? 'failed in its last attempt'
      : (CONSEQUENCES[kind] ?? 'failed, and changed nothing');
    this.#log({
      type: 'MachineFailed',
      // The log is throttled by handler, and attempts that are retried must not crowd this one out.
      handler: effect?.isLastAttempt ? `${subject}, last attempt` : subject,
      sentence: describeError(`${subject}${describeEffect(effect)} ${consequence}`, error),
    });
    // The error may quote rows, and problems are shown to anyone.
    const problem = problemOf(kind, name);
    if (problem !== null)
      this.#problems.raise(...problem, describeProblem(kind, subject, row), row);
  }

  onAbandoned(name: string, effect: ReportedEffect, reason: string): void {
    const cause = reason === 'final' ? 'failed for good' : `reached its ${reason}`;
    const subject = describeCode('effect', name);
    this.#log({
      type: 'MachineFailed',
      // The log is throttled by handler, and the failed attempts must not crowd out this line.
      handler: `${subject}, abandoned`,
      sentence: `${subject}${describeEffect(effect)} has ${cause}, and is abandoned: it will not be tried again.`,
    });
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

/** This is only for the log: problems are shown to anyone, and name no key or owner. */
function describeEffect(effect: ReportedEffect | undefined): string {
  if (effect === undefined) return '';
  const { key, owner } = effect;
  return owner === '' ? ` (key ${key})` : ` (key ${key}, owner ${JSON.stringify(String(owner))})`;
}

function describeProblem(kind: Kind, subject: string, row: string | undefined): string {
  const remedy =
    "This member's log has the error: correct the state machine or the rows, or deploy the previous code again.";
  if (kind !== 'timer') return `${subject} fails, and is tried again. ${remedy}`;
  return row === undefined
    ? `${subject} fails, and is tried again. ${remedy} If the timer works through many rows, let it run row by row, so that one row or a backlog stops no others: see docs/applications/tables.md#timers in the package.`
    : `${subject} fails for some rows, which are tried again while the other rows go on. ${remedy}`;
}

function problemOf(
  kind: Kind,
  name: string,
): readonly ['TIMER_FAILS' | 'MIGRATION_FAILS', string] | null {
  if (kind === 'timer' || kind === 'deadline') return ['TIMER_FAILS', name];
  if (kind === 'dry run') return ['MIGRATION_FAILS', ''];
  return kind === 'migration' || kind === 'catalog' ? ['MIGRATION_FAILS', name] : null;
}
