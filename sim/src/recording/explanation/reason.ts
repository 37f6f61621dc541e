/** Why an event is relevant to a violation. */
export interface Reason {
  /** A complete phrase. */
  readonly why: string;
  readonly weight: number;
  /** Reasons of one kind are repetitions. Without a kind, those with the same text are. */
  readonly kind?: string;
  /** What must be equal too in a repetition, beside the text. */
  readonly content?: string;
}

/** If there are too many steps, the lightest ones are left out. Only the order matters. */
export const Weight = {
  /** Repetitions, what other steps imply, and faults that may have had no effect. */
  minor: 1,
  /** The way of messages, and the crashes and restarts meanwhile. */
  normal: 2,
  /** Votes, writes, commits and the operations of clients. */
  major: 3,
  /** What the diagnosis names, what other steps refer to, and a second vote. */
  decisive: 4,
} as const;

export const minor = (why: string): Reason => ({ why, weight: Weight.minor });
export const normal = (why: string): Reason => ({ why, weight: Weight.normal });
export const major = (why: string): Reason => ({ why, weight: Weight.major });
export const decisive = (why: string): Reason => ({ why, weight: Weight.decisive });

/** Merges the reasons for one event. Returns null if there are none. */
export function combined(found: readonly (Reason | null)[]): Reason | null {
  const all = found.filter((one) => one !== null);
  if (all.length === 0) return null;
  const whys = new Set(all.map(({ why }) => why));
  return { why: [...whys].join('; '), weight: Math.max(...all.map(({ weight }) => weight)) };
}
