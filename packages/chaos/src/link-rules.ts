/**
 * The current state of the network between members: rules that can overlap, each removed
 * separately, and their combined effect on one link. A link is directed, from the member that dials
 * to the one that is dialed, since a member only sends on connections that it dialed.
 */

import type { NetworkKnobs } from '../../../sim/src/index.ts';
import type { MemberId } from '../../core/src/index.ts';

/** The effect on every link of the rule. */
export interface LinkRule {
  /**
   * No data arrives, and neither side gets an error. Data sent meanwhile arrives some time after
   * the rule has ended, as TCP retransmits it.
   */
  readonly lost?: true;
  /** Data waits until the rule ends, and then arrives in order. */
  readonly held?: true;
  /**
   * Additional delay of each chunk in ms, varied by up to half of it; chunks are never reordered.
   */
  readonly delay?: number;
  /**
   * The probability, in ppm, that a chunk is lost, and with it the connection and all data in
   * flight on it.
   */
  readonly loss?: number;
  /** The bits per second that all connections of a link share. */
  readonly bandwidth?: number;
  /** The bytes that may wait in a proxy before it stops reading. */
  readonly queueBytes?: number;
}

/** Converts the settings of a scenario's `network` key, or of a `network` fault, to a link rule. */
export function ruleOf({
  latency,
  drop,
  bandwidth,
  queueBytes,
}: { readonly [K in keyof NetworkKnobs]?: NetworkKnobs[K] | undefined }): LinkRule {
  return {
    ...(latency !== undefined && { delay: latency.mean / 1000 }),
    ...(drop !== undefined && { loss: drop }),
    ...(bandwidth !== undefined && { bandwidth }),
    ...(queueBytes !== undefined && { queueBytes }),
  };
}

/** The combined rules of a link. */
export interface LinkState {
  readonly lost: boolean;
  readonly held: boolean;
  readonly delay: number;
  readonly loss: number;
  readonly bandwidth?: number | undefined;
  readonly queueBytes?: number | undefined;
}

interface ActiveRule {
  /** The source, or null for every member. The same goes for `to`. */
  readonly from: MemberId | null;
  readonly to: MemberId | null;
  readonly rule: LinkRule;
}

export class LinkRules {
  readonly #active = new Set<ActiveRule>();
  readonly #listeners = new Set<() => void>();

  /** Adds a rule, and returns an idempotent function that removes it. */
  add(from: MemberId | null, to: MemberId | null, rule: LinkRule): () => void {
    const active = { from, to, rule };
    this.#active.add(active);
    this.#log();
    return () => {
      if (this.#active.delete(active)) this.#log();
    };
  }

  clear(): void {
    this.#active.clear();
    this.#log();
  }

  /**
   * Combines the rules of a link. Losses are independent, and the longest delay applies. For the
   * bandwidth and the queue size, the most recent rule wins.
   */
  stateOf(source: MemberId, target: MemberId): LinkState {
    let [lost, held, delay, arrives] = [false, false, 0, 1];
    let bandwidth: number | undefined;
    let queueBytes: number | undefined;
    for (const { from, to, rule } of this.#active) {
      if (from !== null && from !== source) continue;
      if (to !== null && to !== target) continue;
      lost ||= rule.lost === true;
      held ||= rule.held === true;
      delay = Math.max(delay, rule.delay ?? 0);
      bandwidth = rule.bandwidth ?? bandwidth;
      queueBytes = rule.queueBytes ?? queueBytes;
      arrives *= 1 - (rule.loss ?? 0) / 1_000_000;
    }
    return { lost, held, delay, loss: 1 - arrives, bandwidth, queueBytes };
  }

  /** Calls the listener after every change, until the returned function is called. */
  watch(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #log(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}
