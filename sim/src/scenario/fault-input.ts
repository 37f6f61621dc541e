/**
 * The type of a fault in a scenario that is written in TypeScript. A misspelt key does not compile.
 */
import type { FaultKeys } from '../faults/index.ts';
import type { SHAPES } from '../faults/partition.ts';
import type { TARGET_WORDS } from '../faults/target.ts';

/**
 * Editors suggest these strings. Other values also compile, because a string held in a variable has
 * the type `string`. They are validated when the scenario is read.
 */
type Suggested<Word> = Word | readonly Word[] | NonNullable<unknown> | null | undefined;

type Target = (typeof TARGET_WORDS)[number] | `n${1 | 2 | 3 | 4 | 5}`;
type Shape = (typeof SHAPES)[number];

/** The faults and parameters whose value is a target. */
type TargetKey =
  | Extract<FaultKeys, { main: 'target' | 'to' }>['name']
  | ('isolate' | 'heal' | 'restart')
  | ('target' | 'around' | 'into' | 'from' | 'to');

type OtherKey = FaultKeys['name' | 'parameter'] | 'trigger';

/**
 * One fault. It has a start time, a duration, and one key that is the fault's name. The fault's
 * parameters are siblings of that key, or nested under it. A time may be a range such as `1s..3s`,
 * and a target may be a list.
 */
export type FaultLineInput = {
  readonly at?: string | 0;
  readonly for?: string | 0;
  /** Repeats the line with this period, at most `times` times, and only before `until`. */
  readonly every?: string;
  readonly times?: number;
  readonly until?: string;
  readonly id?: number;
  readonly partition?: Suggested<Shape | Target>;
  readonly shape?: Suggested<Shape>;
} & { readonly [Key in TargetKey]?: Suggested<Target> } & {
  readonly [Key in OtherKey]?: unknown;
};
