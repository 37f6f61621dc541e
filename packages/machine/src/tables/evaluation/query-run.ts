/** One run of a query. It records whether the handler reads the time or the caller. */
import { checkedBy } from '../../protocol.ts';
import type { Spec } from '../../spec.ts';
import { answerToCheck } from '../../validation.ts';
import { callTask } from './calls.ts';
import { BuiltInAnswer, type Task, type TaskContext } from './executor.ts';
import type { Timed } from './time/job.ts';

/** The applied rows, and the date of their last change. */
export interface QueriedRows extends TaskContext {
  readonly date: number;
}

export class QueryRun {
  readonly task: Task;
  readsTime = false;
  readsCaller = false;
  result: Timed | null = null;
  readonly #date: number;

  constructor(spec: Spec, query: unknown, date: number) {
    this.#date = date;
    const name = checkedBy(query)?.[0];
    this.task =
      name !== undefined && spec.commands.has(name)
        ? {
            kind: 'command',
            name,
            time: date,
            mode: 'read',
            run: () => new BuiltInAnswer(answerToCheck(spec, query)!),
          }
        : callTask(spec, 'query', query, this);
  }

  get time(): number {
    this.readsTime = true;
    return this.#date;
  }

  onCallerRead(): void {
    this.readsCaller = true;
  }
}
