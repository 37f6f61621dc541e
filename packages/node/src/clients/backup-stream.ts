/**
 * Streams a backup to a client (docs/reference/wire-protocol.md). The state is frozen at an index
 * and sent in chunks, each once the kernel has accepted the previous one. A large state therefore
 * costs one chunk of work per turn and one chunk of memory, plus the changes that the state machine
 * records meanwhile. Those changes accumulate, so a client that stops reading is disconnected.
 */
import type {
  BackupHeader,
  Capture,
  CapturedState,
  ClientReply,
} from '../../../replica/src/index.ts';
import { backupHeaderTuple, type ClientFrame } from '../../../wire/src/index.ts';
import type { Asker } from '../driver/driver.ts';
import type { Cancel, Clock } from '../runtime/clock.ts';

/** The part of the connection that a backup needs. */
export interface BackupTarget {
  readonly from: Omit<BackupHeader, keyof CapturedState>;
  readonly requestId: number;
  readonly clock: Clock;
  /** How long a chunk may wait for the client to read it, in ms. */
  readonly stall: number;
  /** The ms for which the client's receipts are overdue; Infinity if it sends none. */
  stalledFor(): number;
  send(frame: ClientFrame): void;
  reply(reply: ClientReply): void;
  disconnect(): void;
  /** Called once, whatever the outcome. */
  ended(): void;
}

export class BackupStream implements Asker {
  readonly #target: BackupTarget;
  #capture: Capture | null = null;
  #hasEnded = false;
  #cancelStall: Cancel = () => {};

  constructor(target: BackupTarget) {
    this.#target = target;
  }

  /** Receives the frozen state, or a refusal. */
  answered(_: number, reply: ClientReply): void {
    const capture = reply.type === 'Ok' ? (reply.value as Capture) : null;
    if (this.#hasEnded) capture?.release();
    else if (capture === null) this.#finish(reply);
    else {
      this.#capture = capture;
      const { from } = this.#target;
      this.#send(backupHeaderTuple({ ...from, ...capture.about }));
    }
  }

  /** Sends the next chunk. Called when the kernel has accepted everything sent so far. */
  sendNext(): void {
    const capture = this.#capture;
    if (capture === null) return;

    const chunk = nextChunk(capture);
    if (chunk === undefined) {
      capture.more(() => this.sendNext());
      return;
    }
    if (chunk instanceof Uint8Array) {
      this.#send(chunk);
      return;
    }

    const { index } = capture.about;
    const { size, checksum } = capture;
    this.#finish(chunk ?? { type: 'Ok', index, value: [size, checksum] });
  }

  /** Releases the frozen state. Also called when the connection closes. */
  end(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#cancelStall();
    this.#capture?.release();
    this.#capture = null;
    this.#target.ended();
  }

  #send(value: unknown): void {
    const { requestId, stall } = this.#target;
    const index = this.#capture!.about.index;
    this.#cancelStall();
    this.#awaitReader(stall);
    this.#target.send({ type: 'event', requestId, index, value });
  }

  /**
   * Disconnects a client that stops reading. This goes by the client's receipts, since on a slow
   * link the kernel may accept no bytes for a long time although the client is reading.
   */
  #awaitReader(delay: number): void {
    const target = this.#target;
    this.#cancelStall = target.clock.after(delay, () => {
      const left = target.stall - target.stalledFor();
      if (left > 0) this.#awaitReader(Math.ceil(left));
      else target.disconnect();
    });
  }

  #finish(reply: ClientReply): void {
    this.end();
    this.#target.reply(reply);
  }
}

/**
 * Returns the next chunk, null at the end, or undefined while the chunk is being read. Returns a
 * refusal if the state machine threw or produced a value that cannot be encoded; the state is
 * unaffected.
 */
function nextChunk(capture: Capture): Uint8Array | null | undefined | ClientReply {
  try {
    return capture.next();
  } catch {
    return { type: 'Refused', code: 'MACHINE_ERROR', leader: 0 };
  }
}
