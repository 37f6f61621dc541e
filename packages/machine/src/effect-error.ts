/** How a failed attempt of an effect says when to retry, or that it is final. */

export interface EffectErrorOptions {
  /** The next attempt starts after this many ms, in place of the usual backoff. At most a day. */
  readonly retryAfter?: number | undefined;
  /** No further attempt starts, and `onAbandoned` gets the reason `final`. */
  readonly final?: boolean | undefined;
  readonly cause?: unknown;
}

/** An effect's `run` throws this: `throw new EffectError('busy', { retryAfter: 30_000 })`. */
export class EffectError extends Error {
  readonly retryAfter: number | undefined;
  readonly final: boolean;

  constructor(message: string, options: EffectErrorOptions = {}) {
    super(message, options);
    const { retryAfter, final = false, cause: _, ...others } = options;
    const [unknown] = Object.keys(others);
    if (unknown !== undefined)
      throw new TypeError(`EffectError has no option ${unknown}. Use retryAfter, final or cause`);
    if (typeof final !== 'boolean')
      throw new TypeError('the option final of EffectError must be true or false');
    this.name = 'EffectError';
    this.retryAfter = retryAfter;
    this.final = final;
  }
}

// A definition's bundle may have its own copy of this class, and each reload makes another.
const IS_EFFECT_ERROR = Symbol.for('seedraft.EffectError');
Object.defineProperty(EffectError.prototype, IS_EFFECT_ERROR, { value: true });
Object.defineProperty(EffectError, Symbol.hasInstance, {
  value(this: typeof EffectError, value: unknown): boolean {
    if (this !== EffectError) return Function.prototype[Symbol.hasInstance].call(this, value);
    return typeof value === 'object' && value !== null && IS_EFFECT_ERROR in value;
  },
});

/** In ms. A provider's "at once" must not cause a busy loop, nor a mistaken date a wait of years. */
const RETRY_AFTER = { least: 100, most: 86_400_000 };

/** What a thrown value says about the next attempt. */
export interface RetryAdvice {
  readonly retryAfter?: number;
  readonly isFinal?: true;
}

export function adviceOf(thrown: unknown): RetryAdvice {
  if (!(thrown instanceof EffectError)) return {};
  if (thrown.final) return { isFinal: true };
  const { retryAfter } = thrown;
  if (typeof retryAfter !== 'number' || !(retryAfter > 0)) return {};
  const { least, most } = RETRY_AFTER;
  return { retryAfter: Math.ceil(Math.min(Math.max(retryAfter, least), most)) };
}
