/**
 * Sends a backup to a client: the state is frozen at an index, then its bytes are sent chunk by
 * chunk, each when the system has taken the one before (docs/wire-protocol.md). So a large state
 * takes one chunk of work per turn and one chunk of memory, plus the changes that the state machine
 * records while it is read. These changes accumulate, so a client that stops reading is
 * disconnected.
 */
import type { BackupHeader, Capture, CapturedState, ClientReply } from 'seedraft/replica';
import { backupHeaderTuple, type ClientFrame } from 'seedraft/wire';
import type { Asker } from '../driver/driver.ts';
import type { Cancel, HostClock } from '../runtime/clock.ts';

/** The part of the connection that a backup needs. */
export interface BackupTarget {
  readonly from: Omit<BackupHeader, keyof CapturedState>;
  readonly requestId: number;
  readonly clock: HostClock;
  /** Longest time for which a chunk may wait, ms. */
  readonly stall: number;
  send(frame: ClientFrame): void;
  reply(reply: ClientReply): void;
  giveUp(): void;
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

  /** Everything sent so far is with the system. */
  proceed(): void {
    const capture = this.#capture;
    if (capture === null) return;
    const chunk = pulled(capture);
    if (chunk === undefined) {
      capture.more(() => this.proceed());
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

  /** The connection is closed. */
  end(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#cancelStall();
    this.#capture?.release();
    this.#capture = null;
    this.#target.ended();
  }

  #send(value: unknown): void {
    const { requestId, clock, stall } = this.#target;
    const index = this.#capture!.about.index;
    this.#cancelStall();
    this.#cancelStall = clock.after(stall, () => this.#target.giveUp());
    this.#target.send({ type: 'event', requestId, index, value });
  }

  #finish(reply: ClientReply): void {
    this.end();
    this.#target.reply(reply);
  }
}

/**
 * The next chunk; null at the end; undefined while it is being read; a refusal if the state machine
 * threw or returned a value that cannot be encoded, which changes nothing.
 */
function pulled(capture: Capture): Uint8Array | null | undefined | ClientReply {
  try {
    return capture.next();
  } catch {
    return { type: 'Refused', code: 'MACHINE_ERROR', leader: 0 };
  }
}
