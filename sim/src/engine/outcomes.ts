/** Counts how the operations of programs ended, by their name, for one run or for many. */

export interface ErrorCount {
  /** One of the messages that differ only in their ids, addresses and times. */
  readonly message: string;
  readonly count: number;
  /** Present if the counted messages are not all equal. */
  readonly varies?: true;
}

export interface OperationOutcomes {
  readonly operation: string;
  readonly ok: number;
  readonly failed: number;
  readonly open: number;
  /** The commonest first. */
  readonly errors: readonly ErrorCount[];
}

/** The reason of an inconclusive run in which clients tried in vain. */
export const NO_SUCCESS = 'no operation succeeded';

/** In the reason of a run that broke a rule after a program had caught a refusal of the simulator. */
export const LIMIT_MAY_BE_WHY = 'This limit of the simulator may be why';

export const isBrokenAfterLimit = (reason: string): boolean => reason.includes(LIMIT_MAY_BE_WHY);

/** Words with digits, except those that may be a status of HTTP. */
const VARYING = /\b(?![1-5]\d\d\b)\w*\d\w*/g;

interface Sum {
  ok: number;
  failed: number;
  open: number;
  readonly errors: Map<string, ErrorCount>;
}

const byText = (one: string, other: string): number => Number(one > other) - Number(one < other);

/** The sums do not depend on the order of their parts. */
export class OutcomeSums {
  readonly #sums = new Map<string, Sum>();

  add({ operation, ok, failed, open, errors }: OperationOutcomes): void {
    const sum: Sum = this.#sums.get(operation) ?? { ok: 0, failed: 0, open: 0, errors: new Map() };
    this.#sums.set(operation, sum);
    sum.ok += ok;
    sum.failed += failed;
    sum.open += open;

    for (const { message, count, varies } of errors) {
      const kind = message.replace(VARYING, '#');
      const known: ErrorCount = sum.errors.get(kind) ?? { message, count: 0 };
      const first = byText(known.message, message) < 0 ? known.message : message;
      const differ = varies ?? known.varies ?? known.message !== message;
      sum.errors.set(kind, {
        message: first,
        count: known.count + count,
        ...(differ && { varies: true }),
      });
    }
  }

  /** Sorted by name. */
  list(): OperationOutcomes[] {
    const all = [...this.#sums].map(([operation, { errors, ...counts }]) => ({
      operation,
      ...counts,
      errors: [...errors.values()].sort(
        (one, other) => other.count - one.count || byText(one.message, other.message),
      ),
    }));
    return all.sort((one, other) => byText(one.operation, other.operation));
  }
}
