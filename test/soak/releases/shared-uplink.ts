/**
 * Models the router's buffer on an uplink that all of a host's traffic shares. The simulator limits
 * each link separately, so a saturated link to a peer would not delay the replies to clients.
 */

import type { ProgramsSystem } from '../../../packages/programs/src/index.ts';
import { type Link, sliceBytes, transmissionTime } from '../../../sim/src/index.ts';

type Network = ProgramsSystem['world']['network'];

export class SharedUplink {
  /** Whether the buffer has ever been full. */
  hasStruck = false;
  readonly #network: Network;
  readonly #bufferBytes: number;
  readonly #links: readonly Link[];
  /** While the buffer is full: the links that fill it, and the functions that end the delay. */
  #full: { readonly limited: readonly Link[]; readonly undo: (() => void)[] } | null = null;

  constructor(network: Network, bufferBytes: number) {
    this.#network = network;
    this.#bufferBytes = bufferBytes;
    this.#links = [...network.links()];
  }

  /** Must be called between any two events of the run. */
  update(): void {
    if (this.#full === null) {
      const saturated = this.#links.find(isSaturated);
      if (saturated !== undefined) this.#fill(saturated.from);
    } else if (!this.#full.limited.some(({ transmitter }) => transmitter?.backlog)) {
      for (const undo of this.#full.undo) undo();
      this.#full = null;
    }
  }

  /** The uplink's rate is the sum of the limits. All other links wait for the buffer to drain. */
  #fill(host: number): void {
    const own = this.#links.filter(({ from }) => from === host);
    const limited = own.filter(({ knobs }) => knobs.bandwidth !== undefined);
    const rate = limited.reduce((sum, { knobs }) => sum + knobs.bandwidth!, 0);
    const delay = transmissionTime(this.#bufferBytes, rate);
    const latency = { distribution: 'uniform', minimum: delay, mean: delay } as const;
    const others = own.filter((link) => !limited.includes(link));
    this.#full = {
      limited,
      undo: others.map(({ to }) => this.#network.tune(host, to, { latency })),
    };
    this.hasStruck = true;
  }
}

function isSaturated({ knobs: { bandwidth }, transmitter }: Link): boolean {
  return bandwidth !== undefined && (transmitter?.backlog ?? 0) > sliceBytes(bandwidth);
}
