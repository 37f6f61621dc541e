/** A violation of LIN, with the operations that contradict the model as fields. */
import type { Text } from './text.ts';
import { Violation } from './violation.ts';

/** Operations are identified by the position of their invocation in the history. */
export interface ImpossibleHistory {
  /** The operation that cannot be placed. */
  readonly failing: number;
  /** Its name. */
  readonly f: string;
  /** False if its result is not to blame, but its place in the log. */
  readonly isOutput: boolean;
  /** The results that the model allows. Empty if it does not tell. */
  readonly expected: readonly unknown[];
  /** The states that the model may have had before it. */
  readonly states: readonly string[];
  readonly partition: string | null;
  /** The operations that show the contradiction, the failing one included. */
  readonly related: readonly number[];
}

export class NotLinearizable extends Violation {
  readonly impossible: ImpossibleHistory;

  constructor(message: Text, impossible: ImpossibleHistory) {
    super('LIN', message);
    this.impossible = impossible;
    this.operation = impossible.f;
  }
}
