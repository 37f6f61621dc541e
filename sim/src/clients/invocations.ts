/**
 * Tracks the operations of a Raft cluster's clients from invocation to completion. A write of
 * unknown outcome counts at its position in the log, found by its session or its unique value;
 * otherwise a lost write could not be told from a late one.
 */

import type { Operation } from '../../../packages/check/src/index.ts';
import type { Entry } from '../../../packages/core/src/index.ts';
import { type Completion, type OperationCounts, Tally } from '../engine/tally.ts';
import type { AnsweredQuery, AppliedCommand } from '../machine/system.ts';
import type { MemberView, Observer } from '../plan/observer.ts';
import type { Observers } from '../plan/observers.ts';
import type { Plan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import { isSame } from '../values/compare.ts';
import { clusterTimes, historyOf, type Invocation, positionOf } from '../workloads/history.ts';
import type { Subject } from '../workloads/kv.ts';
import type { Mutable } from './client.ts';

interface Setting {
  readonly now: Micros;
  readonly plan: Plan;
  readonly observers: Observers;
}

type Outcome = { readonly refused?: string } | null;

type Asked = Pick<Invocation, 'client' | 'process' | 'intent'> &
  Partial<Pick<Invocation, 'sessionId' | 'sequence' | 'member'>>;

export abstract class Invocations implements Observer {
  protected readonly subject: Subject;
  protected readonly operations: Mutable<Invocation>[] = [];
  protected readonly tally: Tally;
  readonly #setting: Setting;
  /**
   * The index at which each command of a session was first executed: a duplicate is answered at a
   * later index.
   */
  readonly #executed = new Map<number, number>();
  /** Entries in the order of their index, as first applied by any member. */
  readonly #applied: Entry[] = [];
  #appliedTo = 0;

  constructor(setting: Setting, subject: Subject, clients: number) {
    this.#setting = setting;
    this.subject = subject;
    this.tally = new Tally(clients);
  }

  get counts(): OperationCounts {
    return this.tally.counts;
  }

  onSession(
    _member: MemberView,
    sessionId: number,
    sequence: number,
    kind: 'executed' | 'duplicate' | 'expired',
    index: number,
  ): void {
    if (kind !== 'executed') return;
    const key = sessionKey(sessionId, sequence);
    if (!this.#executed.has(key)) this.#executed.set(key, index);
  }

  onApply(_member: MemberView, entry: Entry, result?: unknown): void {
    if (entry.index <= this.#appliedTo) return;
    this.#appliedTo = entry.index;
    // No operation has taken effect in an entry that was evaluated on another state, or paused.
    const refused = (result as Outcome | undefined)?.refused;
    const isStale = this.subject.inputAt !== undefined && refused === 'NOT_READY';
    if (!isStale && refused !== 'COMMANDS_PAUSED') this.#applied.push(entry);
  }

  protected invoked(asked: Asked): Mutable<Invocation> {
    const { f, input, readOnly, mode } = asked.intent;
    const operation: Mutable<Invocation> = {
      id: this.operations.length + 1,
      client: asked.client,
      process: asked.process,
      f,
      input,
      readOnly,
      mode,
      intent: asked.intent,
      sessionId: asked.sessionId ?? 0,
      sequence: asked.sequence ?? 0,
      invokedAt: this.#setting.now,
      member: asked.member ?? 0,
      index: 0,
      told: 0,
      output: undefined,
      outcome: 'open',
      completedAt: Infinity,
      invoked: this.tally.begin(),
      returned: Infinity,
      trailing: 0,
    };
    this.operations.push(operation);
    for (const observer of this.#setting.observers.invoke) observer.onInvoke(operation);
    return operation;
  }

  /** Records the end of an operation. `index` is the one in the answer. */
  protected ended(
    operation: Mutable<Invocation>,
    outcome: Completion,
    index: number,
    output: unknown,
  ): void {
    operation.told = index;
    operation.index = this.#executedAt(operation) ?? index;
    operation.output = output;
    operation.completedAt = this.#setting.now;
    this.tally.end(operation, outcome);
  }

  /**
   * Returns the history for the linearizability check. For a run that ended early, pass the
   * commands of the last applied entry as `latest`, and the last answered query as `query`. Their
   * answers are checked even if no client received them.
   */
  history(latest: readonly AppliedCommand[] = [], query?: AnsweredQuery): Operation[] {
    const outside = this.operations.filter(
      ({ readOnly, sessionId, outcome }) => !readOnly && sessionId === 0 && outcome !== 'fail',
    );
    const claims = this.subject.claimsOf(outside, this.#applied);
    const claimOf = (operation: Invocation): number =>
      (operation.sessionId > 0 ? this.#executedAt(operation) : claims.get(operation.id)) ?? 0;
    const completed = this.#completedBy(latest, claimOf);
    const operations = query === undefined ? completed : this.#withQuery(completed, query);
    const { withTime, inputAt } = this.subject;
    if (withTime === null) return historyOf(operations, this.#setting.plan, claimOf);

    const timeOf = clusterTimes(this.#applied);
    const timed = ({ input }: Invocation, index: number): object =>
      withTime(input, index === latest[0]?.index ? latest[0].time : timeOf(index));
    const history = historyOf(operations, this.#setting.plan, claimOf, inputAt ?? timed);
    // No client knows when these began or ended, so only the log places them.
    const internal = this.subject.application?.internalCommands ?? [];
    return history.concat(
      internal.map(({ index, trailing, ...command }, at) => ({
        ...command,
        process: -1 - at,
        invoked: -1 - at,
        returned: Infinity,
        witness: { read: false, index: positionOf(index, trailing) },
      })),
    );
  }

  #completedBy(
    latest: readonly AppliedCommand[],
    claimOf: (operation: Invocation) => number,
  ): readonly Invocation[] {
    const all = [...this.operations];
    const end = endOf(all);
    for (const [at, { index, command, answer, trailing }] of latest.entries()) {
      const senders = all.filter(({ intent, outcome }) => {
        if (outcome === 'ok' || outcome === 'fail') return false;
        const ask = this.subject.askFor(intent);
        return 'command' in ask && isSame(ask.command, command);
      });
      // Find the client operation that sent this command. If the run ended partway through applying
      // the log entry, no operation has been matched to the entry's index yet. In that case, take
      // any unmatched operation with an equal command.
      const sender =
        senders.find((one) => claimOf(one) === index) ??
        senders.find((one) => index > this.#appliedTo && claimOf(one) === 0);
      if (sender === undefined) return this.operations;
      all[sender.id - 1] = {
        ...sender,
        outcome: 'ok',
        output: this.subject.outputOf(sender.intent, answer),
        index,
        trailing: trailing ?? latest.length - 1 - at,
        returned: end + 1 + at,
      };
    }
    return all;
  }

  #withQuery(
    operations: readonly Invocation[],
    { index, query, answer }: AnsweredQuery,
  ): readonly Invocation[] {
    const sender = operations.findLast(({ intent, outcome }) => {
      const ask = this.subject.askFor(intent);
      return outcome !== 'ok' && 'query' in ask && isSame(ask.query, query);
    });
    if (sender === undefined) return operations;
    // A lagging member may answer a stale read. Treat that read as concurrent with the whole run.
    const isStale = operations.some((one) => one.returned < sender.invoked && one.index > index);
    const beforeAll = -1 - (this.subject.application?.internalCommands.length ?? 0);
    return operations.concat({
      ...sender,
      process: operations.reduce((most, { process }) => Math.max(most, process), 0) + 1,
      mode: 'linearizable',
      outcome: 'ok',
      output: this.subject.outputOf(sender.intent, answer),
      index,
      invoked: isStale ? beforeAll : sender.invoked,
      returned: endOf(operations) + 1,
    });
  }

  /** Returns the name of the operation that has sent this command or query, if one has. */
  nameOf(request: unknown): string | null {
    const sender = this.operations.findLast(({ intent }) => {
      const ask = this.subject.askFor(intent);
      return 'command' in ask
        ? isSame(ask.command, request)
        : 'query' in ask && isSame(ask.query, request);
    });
    return sender?.f ?? null;
  }

  /** The commands that clients have sent, in order. */
  commands(): unknown[] {
    return this.operations.flatMap(({ intent }) => {
      const ask = this.subject.askFor(intent);
      return ask.type === 'command' ? [ask.command] : [];
    });
  }

  /** Counts the open operations at the end of a run. */
  finish(): void {
    this.tally.finish(this.operations);
  }

  #executedAt({ sessionId, sequence }: Invocation): number | undefined {
    return this.#executed.get(sessionKey(sessionId, sequence));
  }
}

/** Invocations and completions are numbered in the order they happen. Returns the last number. */
function endOf(operations: readonly Invocation[]): number {
  return operations.reduce(
    (most, { invoked, returned }) => Math.max(most, returned < Infinity ? returned : invoked),
    0,
  );
}

function sessionKey(sessionId: number, sequence: number): number {
  return sessionId * 0x1000000 + sequence;
}
