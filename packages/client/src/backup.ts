/**
 * Downloads a backup. Each uses its own connection, since its bytes would delay the replies to all
 * other calls. It does not use the engine, since nothing is repeated, ordered or kept: either one
 * member's backup arrives completely, or a new one is started. The reader sets the pace: while it
 * stores a chunk, nothing more is read from the socket, and the member waits.
 */

import type { Socket } from 'node:net';
import { assertOptions, type OptionNames, timerDelay } from '../../basics/src/index.ts';
import { crc32c } from '../../codec/src/index.ts';
import type { BackupHeader, ReadMode } from '../../replica/src/index.ts';
import {
  aliveUntil,
  type ClientFrame,
  DIAL_OPTIONS,
  type EventFrame,
  encodeClient,
  FLOW_OFFER,
  type Flow,
  type Frame,
  FrameDecoder,
  type FrameError,
  type Goodbye,
  readBackupEnd,
  readBackupHeader,
  readClientFrame,
  WIRE_VERSION,
} from '../../wire/src/index.ts';
import { assertAddress, rejectionOf, verdictOn, wrongPort } from './engine/index.ts';
import { TRICKLES } from './engine/link-meter.ts';
import { failure, SeedraftError } from './error.ts';
import { permanentFailure } from './permanent-failure.ts';
import { flowTo, openSocket, TLS_OPTIONS, type TlsOptions } from './socket.ts';

export interface BackupOptions {
  /** Client addresses, `host:port`, tried in this order until one provides a backup. */
  readonly endpoints: readonly string[];
  /**
   * Default `linearizable`: contains all acknowledged writes. `stale`: the current state of that
   * member, even without a leader.
   */
  readonly mode?: ReadMode;
  /** The expected cluster. Default: any. */
  readonly clusterId?: string;
  /** A token with the admin role, if members require one. */
  readonly token?: string;
  readonly tls?: TlsOptions;
  /** Time until the first byte, ms. Default 10 000. */
  readonly timeout?: number;
  /**
   * The backup fails if a member sends nothing, or almost nothing, for this many ms. If the
   * download has not begun yet, the client tries the next member instead of failing.
   * Default 10 000.
   */
  readonly silence?: number;
  readonly signal?: AbortSignal;
}

const BACKUP_OPTIONS: OptionNames<BackupOptions> = {
  endpoints: true,
  mode: true,
  clusterId: true,
  token: true,
  tls: true,
  timeout: true,
  silence: true,
  signal: true,
};

export interface Backup {
  readonly about: BackupHeader;
  /** The member that provided it. */
  readonly address: string;
  /**
   * Can be read once. Ends when the backup is complete and agrees with the member's counts,
   * otherwise throws.
   */
  readonly chunks: AsyncIterable<Uint8Array>;
  /**
   * Closes the connection at any point. Until then, or until the end of `chunks`, the member keeps
   * the state of the backup in memory.
   */
  close(): void;
}

/** An error that another member, or a later attempt, may not have. */
class RetryElsewhere extends Error {}

const SILENT = 'the member does not answer';
const NO_HEADER = `${SILENT} the request`;
const SILENCE_MS = 10_000;
const PAUSE_MS = 200;
/**
 * Time limit for a member's welcome frame. The limit doubles if no member answers in time, since
 * the latency may be high.
 */
const DIAL_MS = 2000;

/**
 * Rejects with a SeedraftError: the code of the member's refusal, or TIMEOUT, CONNECTION_LOST,
 * BAD_REPLY, ABORTED.
 */
export async function openBackup(options: BackupOptions): Promise<Backup> {
  assertOptions(options, BACKUP_OPTIONS);
  assertOptions(options.tls, TLS_OPTIONS, 'tls.');
  const until = performance.now() + Number(options.timeout ?? 10_000);
  options.endpoints.forEach(assertAddress);
  let headerTimeout = options.silence ?? SILENCE_MS;
  for (let reason = 'no endpoint is known', dial = DIAL_MS, round = 0; ; round += 1) {
    // A host name may resolve to several IP addresses, which Node tries in turn. Every second round
    // uses Node's shorter default timeout per address, to get past unreachable ones in time.
    const tcpOptions = round % 2 === 0 ? DIAL_OPTIONS : {};
    let areAllSilent = true;
    for (const address of options.endpoints) {
      const left = until - performance.now();
      if (left <= 0)
        throw failure('TIMEOUT', `no member sent a backup in time; last error: ${reason}`);
      try {
        return await begin(
          address,
          options,
          tcpOptions,
          Math.min(left, dial),
          Math.min(left, headerTimeout),
        );
      } catch (error) {
        if (!(error instanceof RetryElsewhere)) throw error;
        reason = `${address}: ${error.message}`;
        // The connection may be dead, or the member may need longer to save its state. Allow more
        // time in case it is the latter.
        if (error.message === NO_HEADER) headerTimeout *= 2;
        areAllSilent &&= error.message === SILENT;
      }
    }
    if (areAllSilent) dial *= 2;
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}

/** Requests a backup from one member. Throws RetryElsewhere if another member may succeed. */
async function begin(
  address: string,
  options: BackupOptions,
  tcpOptions: Partial<typeof DIAL_OPTIONS>,
  dial: number,
  headerTimeout: number,
): Promise<Backup> {
  const {
    clusterId = '',
    token = '',
    mode = 'linearizable',
    silence = SILENCE_MS,
    signal,
  } = options;
  const socket = openSocket(address, options.tls ?? null, tcpOptions);
  const close = (): void => void socket.destroy();
  const abort = (): void => void socket.destroy(failure('ABORTED', 'the backup was interrupted'));
  if (signal?.aborted) abort();
  else signal?.addEventListener('abort', abort, { once: true });
  socket.once('close', () => signal?.removeEventListener('abort', abort));

  const flow = flowTo((bytes) => void (socket.writable && socket.write(bytes)));
  let waitsSince = 0;
  let heardAt = -Infinity;
  const frames = framesFrom(socket, address, flow, (bytes) => {
    heardAt = performance.now();
    waitsSince = aliveUntil(waitsSince, bytes, heardAt);
  });
  /** Waits up to `limit` ms for a frame. With `isStream`, arriving bytes extend the limit. */
  const next = async (limit: number, isStream = false): Promise<ClientFrame> => {
    waitsSince = performance.now();
    const giveUp = (): void => {
      const now = performance.now();
      const left = isStream ? waitsSince + limit - now : 0;
      if (left > 0) wait(left);
      else socket.destroy(new Error(isStream && now - heardAt < limit / 2 ? TRICKLES : SILENT));
    };
    let timer: NodeJS.Timeout | undefined;
    const wait = (timeout: number): void => {
      timer = setTimeout(giveUp, timerDelay(timeout));
    };
    wait(limit);
    try {
      return (await frames.next()).value;
    } finally {
      clearTimeout(timer);
    }
  };

  try {
    const client = 'seedraft backup';
    const opening: readonly ClientFrame[] = [
      { type: 'hello', version: WIRE_VERSION, clusterId, client, token },
      FLOW_OFFER,
      { type: 'request', requestId: 1, request: { type: 'Backup', mode } },
    ];
    const bytes = Buffer.concat(opening.map(encodeClient));
    flow.send(bytes, bytes.length, null);
    const welcome = await next(dial);
    if (welcome.type !== 'welcome') throw unexpectedFrame(welcome);

    const first = await next(headerTimeout).catch((error: Error) => {
      throw error.message === SILENT ? new RetryElsewhere(NO_HEADER) : error;
    });
    if (first.type !== 'event') throw unexpectedFrame(first);

    const header = readBackupHeader(first.value);
    if (!header.ok) throw failure('BAD_REPLY', header.reason);
    const chunks = chunksFrom(address, () => next(silence, true), close);
    return { about: header.message, address, chunks, close };
  } catch (error) {
    close();
    if (error instanceof SeedraftError || error instanceof RetryElsewhere) throw error;
    const rejection = permanentFailure(address, error as Error);
    if (rejection !== null) throw failure(rejection.code, rejection.reason);
    throw new RetryElsewhere((error as Error).message);
  }
}

async function* chunksFrom(
  address: string,
  next: () => Promise<ClientFrame>,
  close: () => void,
): AsyncGenerator<Uint8Array, void> {
  let size = 0;
  let checksum = 0;
  try {
    for (;;) {
      const frame = await next();
      if (frame.type === 'reply') {
        if (frame.reply.type !== 'Ok') throw unexpectedFrame(frame);
        assertComplete(frame.reply.value, size, checksum);
        return;
      }
      const chunk = chunkOf(frame);
      size += chunk.length;
      checksum = crc32c(chunk, checksum);
      yield chunk;
    }
  } catch (error) {
    if (error instanceof SeedraftError) throw error;
    const { message } = error as Error;
    const reason = `${address}, after ${size} bytes: ${message}. Begin a new backup.`;
    throw failure('CONNECTION_LOST', reason);
  } finally {
    close();
  }
}

/**
 * Yields the member's frames, except credits, receipts and cluster updates. Reads from the socket
 * only while a caller waits for the next frame.
 */
async function* framesFrom(
  socket: Socket,
  address: string,
  flow: Flow<Uint8Array>,
  onBytes: (count: number) => void,
): AsyncGenerator<ClientFrame, never> {
  const decoder = new FrameDecoder();
  const frameError = ({ reason }: FrameError, received: Frame | FrameError): SeedraftError => {
    const rejection = wrongPort(address, received);
    return failure(rejection?.code ?? 'BAD_REPLY', rejection?.reason ?? reason);
  };

  for await (const bytes of socket as AsyncIterable<Uint8Array>) {
    onBytes(bytes.length);
    flow.onBytes(bytes.length);
    const { frames, error } = decoder.push(bytes);
    for (const frame of frames) {
      const read = readClientFrame(frame);
      if (!read.ok) throw frameError(read, frame);
      const { message } = read;
      if (message.type === 'goodbye') throw goodbyeError(address, message);
      if (message.type === 'receipt') flow.onReceipt(message.bytes);
      else if (message.type !== 'cluster' && message.type !== 'credit') yield message;
    }
    if (error !== null) throw frameError(error, error);
  }
  throw new Error('the member closed the connection');
}

function goodbyeError(address: string, goodbye: Goodbye): Error {
  const rejection = rejectionOf(address, goodbye);
  if (rejection !== null) return failure(rejection.code, rejection.reason);
  return new RetryElsewhere(`${goodbye.code}: ${goodbye.reason}`);
}

function chunkOf(frame: ClientFrame): Uint8Array {
  const value = (frame as Partial<EventFrame>).value;
  if (frame.type === 'event' && value instanceof Uint8Array) return value;
  throw unexpectedFrame(frame);
}

function assertComplete(value: unknown, size: number, checksum: number): void {
  const end = readBackupEnd(value);
  if (!end.ok) throw failure('BAD_REPLY', end.reason);
  if (end.message.size === size && end.message.checksum === checksum) return;
  throw failure('BAD_REPLY', 'the received bytes differ from those that were sent. Try again.');
}

/** The error for an unexpected frame: a refusal, or an invalid reply. */
function unexpectedFrame(frame: ClientFrame): Error {
  if (frame.type !== 'reply' || frame.reply.type !== 'Refused') {
    return failure('BAD_REPLY', `received an unexpected ${frame.type} frame`);
  }
  const { code } = frame.reply;
  const verdict = verdictOn(code);
  const reason = `${code}: ${frame.reason}`;
  return verdict === 'elsewhere' || verdict === 'later'
    ? new RetryElsewhere(reason)
    : failure(code, frame.reason);
}
