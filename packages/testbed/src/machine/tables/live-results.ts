/** Computes the expected result of a live query on the committed rows, and what the query reads. */

import type { ClockReading } from '../../../../../sim/src/index.ts';
import {
  type Answer,
  answerOf,
  type Call,
  callTask,
  decodeAnswer,
  decodeWritten,
  type RowView,
} from '../../../../machine/src/index.ts';
import type { QueryReadings } from './query-readings.ts';
import type { Head } from './reference.ts';
import { type Seeds, withReading } from './seeded.ts';
import { requestKey } from './timeline.ts';
import { NO_CONDITIONS, type Version } from './version.ts';

export interface LiveResult {
  /** The answer is null while an index is being built, or if the version cannot read the rows. */
  readonly answer: Answer | null;
  /**
   * Whether the query used the time or randomness, so that its result may change without a write.
   */
  readonly isVolatile: boolean;
  /** The number of rows and ranges that the query read. */
  readonly reads: number;
  hasRead(name: string): boolean;
}

const MAX_CACHED = 200;

export class LiveResults {
  readonly #headAt: (index: number) => Head;
  readonly #seeds: Seeds;
  readonly #readings: QueryReadings;
  readonly #cache = new Map<string, LiveResult>();

  constructor(headAt: (index: number) => Head, seeds: Seeds, readings: QueryReadings) {
    this.#headAt = headAt;
    this.#seeds = seeds;
    this.#readings = readings;
  }

  /**
   * If `sent` is given, it is the answer that a member sent. The query then runs with the same
   * clock values as it did on that member.
   */
  at(
    index: number,
    version: Version,
    call: Call,
    sent?: Answer,
    changedIndexes = NO_CONDITIONS.changedIndexes,
  ): LiveResult {
    const head = this.#headAt(index);
    if (sent !== undefined && !this.#readings.isEmpty) {
      const caller = call.caller && decodeWritten(call.caller);
      const returned = decodeAnswer(sent);
      const reading = this.#readings.find({
        request: call.call,
        index: head.index,
        caller,
        returned,
        answer: sent,
      });
      if (reading !== undefined) return this.#run(head, version, call, changedIndexes, reading);
    }
    const text = requestKey(call.call);
    const key = `${head.index} ${version.isEarlier} ${changedIndexes.size} ${text} ${call.caller?.join()}`;
    if (!this.#cache.has(key)) {
      if (this.#cache.size === MAX_CACHED) this.#cache.clear();
      this.#cache.set(key, this.#run(head, version, call, changedIndexes));
    }
    return this.#cache.get(key)!;
  }

  #run(
    head: Head,
    version: Version,
    call: Call,
    changedIndexes: ReadonlySet<string>,
    reading?: ClockReading,
  ): LiveResult {
    const names = new Set<string>();
    const ranges: ((name: string) => boolean)[] = [];
    const view: RowView = {
      get(name) {
        names.add(name);
        return head.rows.get(name);
      },
      seek(from, before, isReverse) {
        const found = head.rows.seek(from, before, isReverse);
        const isPassed = (name: string): boolean =>
          found === undefined || (isReverse ? name >= found : name <= found);
        ranges.push((name) => from <= name && name < before && isPassed(name));
        return found;
      },
    };

    let isVolatile = false;
    const onAmbient = (): void => {
      isVolatile = true;
    };
    const task = callTask(version.spec, 'query', call, {
      get time(): number {
        onAmbient();
        return head.date;
      },
    });
    const seed = withReading(this.#seeds.at(requestKey(call.call), head.index), reading);
    const canRead = version.executor.catalogOf(view).version <= version.spec.version;
    const outcome = canRead
      ? version.run(task, view, { seed, maxBytes: Infinity, changedIndexes, onAmbient })
      : null;
    const hasAnswer = outcome !== null && outcome.failure?.kind !== 'index not built';
    return {
      answer: hasAnswer ? answerOf(outcome) : null,
      isVolatile,
      reads: names.size + ranges.length,
      hasRead: (name) => names.has(name) || ranges.some((holds) => holds(name)),
    };
  }
}
