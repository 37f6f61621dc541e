/** The steps that a runner takes, and their form in a plan. */

import type { PlannedCall } from '../../../../../sim/src/index.ts';
import {
  type Answer,
  type EffectRow,
  fromJson,
  type Outcome,
  type Task,
  toJson,
} from '../../../../machine/src/index.ts';
import type { Written } from '../tables/changes.ts';

export interface CallStep {
  readonly f: string;
  readonly input?: unknown;
  readonly caller?: unknown;
  /** The number of the calling client, which only a model can see. Default: 0. */
  readonly client?: number;
}

/** Ends one run of the effect with this key, or the effect itself. */
export interface EffectStep {
  readonly effect: string;
  readonly result?: unknown;
  /** The run throws after it has reached the external system, so the effect runs again. */
  readonly fails?: true;
  /** With `fails`: the options of the `EffectError` that the run throws. */
  readonly retryAfter?: number | undefined;
  readonly final?: boolean | undefined;
  /** The effect was cancelled or has reached a bound, and its `onAbandoned` command is told. */
  readonly abandons?: true;
}

/**
 * Advances the clock by `wait` ms. With `afterTimer`, they count from the next timer's deadline.
 */
export interface WaitStep {
  readonly wait: number;
  readonly afterTimer?: true;
}

/** A sequence that contains this step starts on the earlier version. */
interface UpgradeStep {
  readonly upgrade: true;
}

export type RunnerStep = (CallStep | EffectStep | WaitStep | UpgradeStep) & {
  /**
   * The random values of a step depend only on its seed, so removing other steps does not change
   * them. The default is the previous step's seed plus one.
   */
  readonly seed?: number | undefined;
  /** By how many ms `Date` and other clocks are ahead of `time` in this step. The default is 0. */
  readonly skew?: number | undefined;
};

export interface WaitingEffect
  extends Pick<EffectRow, 'attempts' | 'maxAttempts' | 'expiresAt' | 'abandoned'> {
  readonly key: string;
  readonly name: string;
  readonly input: unknown;
  readonly computed: Uint8Array | undefined;
  readonly failures: number;
  readonly isOfEarlier: boolean;
  /** Whether an attempt can have returned, also just before the effect was abandoned. */
  readonly mayReturn: boolean;
}

export interface Transaction {
  readonly task: Task;
  readonly outcome: Outcome;
  readonly written: readonly Written[];
}

/** The record of what a step did. If a check has failed, it covers the step up to that point. */
export interface Taken {
  readonly step: RunnerStep;
  readonly seed: number;
  /** The date, the next timer's deadline and the waiting effects before the step. */
  readonly time: number;
  readonly dueAt: number;
  readonly waiting: readonly WaitingEffect[];
  readonly transactions: Transaction[];
  readonly emitted: WaitingEffect[];
  /** The effects that this step has cancelled, or has brought to a bound. */
  readonly abandoned: WaitingEffect[];
  waited: number;
  answer: Answer | null;
}

export const hasUpgrade = (steps: readonly RunnerStep[]): boolean =>
  steps.some((step) => 'upgrade' in step);

export const withoutSkew = <Step extends RunnerStep>(step: Step): Step => ({
  ...step,
  skew: undefined,
});

export const hasWritten = ({ transactions }: Taken): boolean =>
  transactions.some(({ written }) => written.length > 0);

const VALUES = ['input', 'caller', 'result'];

function convert(step: object, convertValue: (value: unknown, key: string) => unknown): object {
  const entries = Object.entries(step).filter(([, value]) => value !== undefined);
  return Object.fromEntries(
    entries.map(([key, value]) => [key, VALUES.includes(key) ? convertValue(value, key) : value]),
  );
}

export function toPlanned({ step, seed, waited }: Taken): PlannedCall {
  const exact = 'wait' in step ? { wait: waited, skew: step.skew } : step;
  return convert({ ...exact, seed }, (value) => toJson(value)) as PlannedCall;
}

/** Decodes a call of a plan. Throws TypeError if a value is not in seedraft's JSON encoding. */
export const fromPlanned = (call: PlannedCall, at: number): RunnerStep =>
  convert(call, (value, key) => fromJson(value, `calls[${at}].${key}`)) as RunnerStep;
