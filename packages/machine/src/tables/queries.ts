/**
 * Answers as many waiting queries as the time budget allows. Identical first reads of live queries
 * share one run, since many browsers reconnect at the same time when a member stops.
 */
import type { QueryResult, WaitingQuery } from '../../../replica/src/index.ts';
import { type Answer, tryAgain } from '../protocol.ts';
import { answerOf, isPostponed } from './evaluation/answers.ts';
import { type QueriedRows, QueryRun } from './evaluation/query-run.ts';
import type { Supervised } from './evaluation/supervised.ts';
import { FairShare } from './evaluation/time/fair-share.ts';
import type { LiveQueries } from './live/live-queries.ts';
import { keyOf, ownKeyOf } from './live/query-key.ts';
import { type Call, fieldsOf, isCall } from './operations.ts';

const BUSY = tryAgain(50, 'the member is busy');

const isFirstRead = (query: unknown): query is Call =>
  isCall(query) && fieldsOf(query).after !== undefined;

export class Queries {
  readonly #supervised: Supervised;
  readonly #live: LiveQueries;
  readonly #share = new FairShare();

  constructor(supervised: Supervised, live: LiveQueries) {
    this.#supervised = supervised;
    this.#live = live;
  }

  /** See `Evaluation.query`. */
  answer(
    waiting: readonly WaitingQuery[],
    rows: QueriedRows,
    budget: number,
  ): (QueryResult | null)[] {
    const { executor, supervisor } = this.#supervised;
    const runs = new Map<WaitingQuery, QueryRun>();
    const shared = new SharedRuns();
    const timeout =
      budget > 0
        ? this.#supervised.runJob(budget, this.#share, (job) => {
            const catalog = executor.catalogOf(rows.view);
            for (const one of this.#share.inOrder(
              waiting,
              ({ query }) => query,
              supervisor.now(),
            )) {
              const { query, room = { bytes: Infinity } } = one;
              if (room.bytes <= 0) continue;
              if (this.#refusalOf(query) !== null || shared.get(query) !== undefined) continue;
              const run = new QueryRun(executor.spec, query, rows.date);
              runs.set(one, run);
              run.result = job.run(run.task, () => executor.run(run.task, rows, catalog), query);
              shared.add(query, run);
              room.bytes -= run.result.outcome.answer?.[0].length ?? 0;
              if (!job.hasBudget) return;
            }
          })
        : null;

    for (const [{ query }, run] of runs) {
      run.result ??= timeout!;
      if (run.result === timeout) shared.add(query, run);
      const { outcome, milliseconds } = run.result;
      if (outcome.failure?.kind !== 'index not built')
        this.#supervised.report(run.task, outcome, milliseconds);
    }
    return waiting.map((one) => {
      const refusal = runs.has(one) ? null : this.#refusalOf(one.query);
      if (refusal !== null) return { answer: refusal, readsTime: false };
      const run = runs.get(one) ?? shared.get(one.query);
      if (run !== undefined)
        return { answer: answerOf(run.result!.outcome), readsTime: run.readsTime };
      return one.isOverdue ? { answer: BUSY, readsTime: false } : null;
    });
  }

  /** A live query that would be refused gets no first result, not even from a shared run. */
  #refusalOf(query: unknown): Answer | null {
    return isFirstRead(query) ? this.#live.refusalOf(query) : null;
  }
}

/** The rows do not change during one call of `answer`, so identical queries can share a result. */
class SharedRuns {
  readonly #runs = new Map<string, QueryRun>();

  add(query: unknown, run: QueryRun): void {
    if (!isFirstRead(query) || isPostponed(run.result!.outcome)) return;
    this.#runs.set(run.readsCaller ? ownKeyOf(query) : keyOf(query.call), run);
  }

  get(query: unknown): QueryRun | undefined {
    if (this.#runs.size === 0 || !isFirstRead(query)) return undefined;
    return this.#runs.get(keyOf(query.call)) ?? this.#runs.get(ownKeyOf(query));
  }
}
