/** Probes a silent TCP connection, and ends it if the other side does not answer. */
import type { Connection } from './tcp.ts';
import type { TcpSender } from './tcp-sender.ts';
import type { TcpStack } from './tcp-stack.ts';
import type { Timer } from './timers.ts';

/**
 * Interval of the probes on a silent connection once keepalive has begun, and the number of
 * unanswered ones before it fails. Node's defaults; Linux would wait eleven minutes.
 */
const PROBE_EVERY_MS = 1000;
const MAX_PROBES = 10;

export class KeepAlive {
  readonly #connection: Connection;
  readonly #stack: TcpStack;
  readonly #sender: TcpSender;
  #timer: Timer | null = null;
  /** The silence before the first probe, in ms. With 0, nothing is probed. */
  #after = 0;
  #probeEvery = PROBE_EVERY_MS;
  #maxProbes = MAX_PROBES;
  #probes = 0;

  constructor(connection: Connection, stack: TcpStack, sender: TcpSender) {
    this.#connection = connection;
    this.#stack = stack;
    this.#sender = sender;
  }

  stopTimer(): void {
    this.#timer?.close();
  }

  configure(after: number, probeEvery: number, maxProbes: number): void {
    this.#after = after;
    this.#probeEvery = probeEvery > 0 ? probeEvery : PROBE_EVERY_MS;
    this.#maxProbes = maxProbes > 0 ? maxProbes : MAX_PROBES;
    this.#timer?.close();
    this.restart();
  }

  restart(): void {
    if (this.#after === 0) return;
    this.#probes = 0;
    this.#waitForSilence(this.#after);
  }

  #waitForSilence(ms: number): void {
    this.#timer?.close();
    this.#timer = this.#stack.timers.set(() => {
      if (this.#connection.isClosed) return;
      // Retransmission decides while bytes are on their way.
      if (this.#sender.isBusy) {
        this.restart();
        return;
      }
      this.#probes += 1;
      if (this.#probes > this.#maxProbes) {
        this.#connection.timeOut();
        return;
      }
      this.#sender.probe();
      this.#waitForSilence(this.#probeEvery);
    }, ms);
  }
}
