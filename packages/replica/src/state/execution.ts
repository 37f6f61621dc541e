/** What the envelope of an entry does: to the sessions and, at most once, to the state machine. */
import { CodecError, decodeOrThrow, encode } from '../../../codec/src/index.ts';
import type { Entry, Index } from '../../../core/src/index.ts';
import {
  BATCH,
  CLOSE_SESSION,
  COMMAND,
  type Envelope,
  JUMP,
  OPEN_SESSION,
  RAISE_LEVEL,
  SWITCH,
  TICK,
} from '../contract/envelope.ts';
import { type Evaluation, HAS_NO_TABLES, HAS_TABLES } from '../contract/evaluation.ts';
import type { ApplyContext, Tracer } from '../contract/ports.ts';
import type { ClientRefusalCode, Switch } from '../contract/request.ts';
import { MachineError, MemberStopped } from '../contract/stopped.ts';
import type { ClusterTime } from '../sessions/cluster-time.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { type MachineCalls, WAITS } from './machine-calls.ts';

/** The outcome of an entry: a result for the client, or a refusal without any effect. */
export type Outcome =
  | {
      readonly refused: null;
      readonly value: unknown;
      /** Present if the session has remembered the value, perhaps from other code. */
      readonly isRepeated?: true;
    }
  | {
      readonly refused: ClientRefusalCode;
      readonly value?: undefined;
      readonly isRepeated?: undefined;
    };

export const NOTHING: Outcome = { refused: null, value: undefined };
/** An entry that was evaluated on another state has no effect, so its client can send it again. */
const STALE: Outcome = { refused: 'NOT_READY' };
const PAUSED: Outcome = { refused: 'COMMANDS_PAUSED' };
/** The value of a command that was applied, and whose result no session can remember. */
export const RESULT_LOST = Symbol('the result is lost');
const NO_BYTES = new Uint8Array(0);

export class Execution {
  readonly #calls: MachineCalls;
  readonly #evaluation: Evaluation | undefined;
  readonly #sessions: Sessions;
  readonly #time: ClusterTime;
  readonly #tracer: Tracer | undefined;
  readonly #paused: () => readonly Switch[];

  constructor(
    calls: MachineCalls,
    evaluation: Evaluation | undefined,
    sessions: Sessions,
    time: ClusterTime,
    tracer: Tracer | undefined,
    paused: () => readonly Switch[],
  ) {
    this.#paused = paused;
    this.#calls = calls;
    this.#evaluation = evaluation;
    this.#sessions = sessions;
    this.#time = time;
    this.#tracer = tracer;
  }

  /** Neither kind of machine can apply the commands of the other. */
  assertOwn({ index }: Entry, { kind, evaluated }: Envelope): void {
    const isEvaluated = evaluated !== undefined;
    if (isEvaluated === (this.#evaluation !== undefined)) return;
    if (!isEvaluated && kind !== COMMAND && kind !== BATCH) return;
    const message = `entry ${index} ${isEvaluated ? HAS_TABLES : HAS_NO_TABLES}. The data is unchanged.`;
    throw new MemberStopped('IDENTITY_MISMATCH', message);
  }

  /** The base check (evaluation/evaluator.ts). */
  #isStale({ evaluated }: Envelope, index: Index): boolean {
    if (evaluated === undefined) return false;
    return evaluated?.[0] !== index || evaluated[1] !== this.#evaluation!.head().index;
  }

  /**
   * With tables the leader has decided, when it evaluated the entry. An empty batch only keeps its
   * session alive.
   */
  #isPaused({ kind, body }: Envelope): boolean {
    if (this.#evaluation !== undefined || !this.#paused().includes('commands')) return false;
    return kind === COMMAND || (body as unknown[]).length > 0;
  }

  /** Closing the session refuses its repetitions of the command too. */
  skip({ sessionId }: Envelope): Outcome {
    this.#sessions.close(sessionId);
    return { refused: 'SESSION_EXPIRED' };
  }

  /**
   * Expires what is due. Runs before the entry's own command, which must not see what has expired
   * by its time. Returns false if it waits for rows.
   */
  expire(index: Index): boolean {
    const time = this.#time.now;
    for (let id = this.#sessions.expireOne(time); id !== 0; id = this.#sessions.expireOne(time)) {
      this.#tracer?.onSession?.(id, 0, 'expired', index);
    }
    return this.#paused().includes('timers') || this.#calls.onTime(time, index);
  }

  /**
   * Executes an entry's command. Returns null if it waits for rows; `done` then holds the results
   * of a batch so far, and must be given again.
   */
  execute(envelope: Envelope, index: Index, done?: unknown[]): Outcome | null {
    switch (envelope.kind) {
      case OPEN_SESSION:
        this.#sessions.open(index, envelope.body as number, this.#time.now);
        return { refused: null, value: index };
      case CLOSE_SESSION:
        return this.#sessions.close(envelope.sessionId)
          ? { refused: null, value: null }
          : { refused: 'SESSION_EXPIRED' };
      case COMMAND:
      case BATCH: {
        if (envelope.sessionId !== 0) return this.#runOnce(envelope, index, done);
        if (this.#isPaused(envelope)) return PAUSED;
        if (this.#isStale(envelope, index)) return STALE;
        const value = this.#run(envelope, index, done);
        return value === WAITS ? null : { refused: null, value };
      }
      case TICK:
        if (envelope.evaluated && !this.#isStale(envelope, index)) this.#run(envelope, index);
        return NOTHING;
      case JUMP:
      case RAISE_LEVEL:
      case SWITCH:
        return NOTHING;
    }
  }

  /** Runs a session's command, answers it from the table, or refuses it; it never runs twice. */
  #runOnce(envelope: Envelope, index: Index, done?: unknown[]): Outcome | null {
    const { sessionId, sequence, firstIncomplete } = envelope;
    const admission = this.#sessions.admit(sessionId, sequence, firstIncomplete, this.#time.now);
    if (admission === 'execute') {
      if (this.#isPaused(envelope)) return PAUSED;
      if (this.#isStale(envelope, index)) return STALE;
      const value = this.#run(envelope, index, done);
      // The session admits the command again when it continues.
      if (value === WAITS) return null;
      this.#sessions.remember(sessionId, sequence, encodeResult(value, index));
      this.#tracer?.onSession?.(sessionId, sequence, 'executed', index);
      return { refused: null, value };
    }

    if (typeof admission === 'string') {
      if (admission === 'SESSION_EXPIRED') {
        this.#tracer?.onSession?.(sessionId, sequence, 'expired', index);
      }
      return { refused: admission };
    }
    this.#tracer?.onSession?.(sessionId, sequence, 'duplicate', index);
    return {
      refused: null,
      value: admission.length === 0 ? RESULT_LOST : decodeOrThrow(admission),
      isRepeated: true,
    };
  }

  #run(envelope: Envelope, index: Index, done?: unknown[]): unknown {
    if (envelope.evaluated) {
      const [, , change, result] = envelope.evaluated;
      this.#evaluation!.write(change, index);
      return result;
    }
    const context: ApplyContext = {
      index,
      time: this.#time.now,
      sessionId: envelope.sessionId,
    };
    const { body, validations } = envelope;
    if (envelope.kind === COMMAND) return this.#calls.apply(body, context, validations?.[0]);
    const results = done ?? [];
    for (const command of (body as unknown[]).slice(results.length)) {
      const result = this.#calls.apply(command, context, validations?.[results.length]);
      if (result === WAITS) return WAITS;
      results.push(result);
    }
    return results;
  }
}

function encodeResult(value: unknown, index: Index): Uint8Array {
  try {
    return encode(value);
  } catch (thrown) {
    if (!(thrown instanceof CodecError)) throw thrown;
    // A correct class can cut a client's text in the middle of a surrogate pair.
    if (thrown.code === 'BAD_TEXT') return NO_BYTES;
    throw new MachineError(index, `the result cannot be encoded: ${thrown.message}`, {
      cause: thrown,
    });
  }
}
