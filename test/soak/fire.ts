/**
 * Sends mutated frames ("shots") to a running member over many connections at once, and waits for
 * the verdict on each: a reply, a goodbye, a refusal, or a closed connection. A shot counts once it
 * has a verdict; silence is an error. There are four kinds of connection ("stations"): before and
 * after authentication, on the client port and on the peer port.
 */
import { createHmac, randomBytes, scryptSync } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import {
  encodeClient,
  encodeHandshake,
  encodeProof,
  FRAME_KIND,
  type Frame,
  FrameDecoder,
  type Handshake,
  HEADER_BYTES,
  NONCE_BYTES,
  PEER_VERSION,
  proofInput,
  readClientFrame,
  readRefusalFrame,
  WIRE_VERSION,
} from '../../packages/wire/src/index.ts';
import { type Draw, drawFrom } from './draw.ts';
import {
  clientFrames,
  helloFrames,
  introductionFrames,
  invalidRequest,
  NAMESPACE,
  peerFrames,
  type Shot,
  shoot,
} from './mutations.ts';

export interface Target {
  readonly clusterId: string;
  readonly client: string;
  readonly peer: string;
  /** A token with the write role. */
  readonly token: string;
  /** The cluster's secret. */
  readonly secret: string;
}

/**
 * How often each verdict came: `client reply BAD_REQUEST`, `peer refusal VERSION`, `peer closed`.
 */
export type Verdicts = Map<string, number>;

export interface FireOptions {
  readonly target: Target;
  readonly shots: number;
  readonly seed: number;
  /** Connections at each station. */
  readonly connections: { readonly [S in Station]: number };
  readonly onVerdict?: () => void;
}

/** A member must respond or close the connection within this time. */
const SILENCE_MS = 30_000;
/** The number of shots after which a connection that stays open is closed. */
const SHOTS_PER_CONNECTION = 200;

/** Resolves when the requested number of shots have a verdict. */
export async function fire(options: FireOptions): Promise<Verdicts> {
  const verdicts: Verdicts = new Map();
  const left = sharesOf(options.shots);
  const record = (verdict: string): void => {
    verdicts.set(verdict, (verdicts.get(verdict) ?? 0) + 1);
    options.onVerdict?.();
  };
  const key = keyOf(options.target);
  const gunners = (Object.keys(STATIONS) as Station[]).flatMap((station, at) =>
    Array.from({ length: options.connections[station] }, (_, place) => {
      const next = (): boolean => left[station]-- > 0;
      const draw = drawFrom(options.seed * 7919 + at * 104_729 + place + 1);
      return STATIONS[station]({ target: options.target, key, draw, next, record });
    }),
  );
  await Promise.all(gunners);
  return verdicts;
}

/**
 * Splits the shots among the stations. Those that lose the connection with each shot are far
 * slower.
 */
function sharesOf(shots: number): Record<Station, number> {
  const [clientStrangers, peerStrangers] = [Math.floor(shots / 5), Math.floor(shots / 5)];
  const peers = Math.floor(shots / 20);
  const clients = shots - clientStrangers - peerStrangers - peers;
  return { clientStrangers, clients, peerStrangers, peers };
}

interface Gunner {
  readonly target: Target;
  readonly key: Uint8Array;
  readonly draw: Draw;
  /** Claims the next shot. Returns false if enough were fired. */
  readonly next: () => boolean;
  readonly record: (verdict: string) => void;
}

const STATIONS = {
  async clientStrangers({ target, draw, next, record }: Gunner): Promise<void> {
    const frames = helloFrames(target.clusterId, target.token);
    while (next()) {
      const line = new Line(target.client);
      line.end(shoot(draw, frames).bytes);
      record(`client ${await line.verdict(null)}`);
    }
  },

  async clients({ target, draw, next, record }: Gunner): Promise<void> {
    const frames = clientFrames();
    let line: Line | null = null;
    for (let fired = 0; next(); fired += 1) {
      if (line === null || line.isClosed || fired % SHOTS_PER_CONNECTION === 0) {
        await line?.hangUp();
        line = await welcomed(target);
      }
      // Most other mutations close the connection, but many of these fit on one.
      if (draw(8) > 0) {
        line.send(invalidRequest(draw, ++lastRequest).bytes);
        record(`client ${await line.answer()}`);
      } else {
        record(`client ${await fireAt(line, shoot(draw, frames))}`);
        // A late answer must not be mistaken for the verdict on another shot.
        await line.hangUp();
      }
    }
    await line?.hangUp();
  },

  async peerStrangers({ target, key, draw, next, record }: Gunner): Promise<void> {
    const said = await recordHandshake(target, key);
    while (next()) {
      const line = new Line(target.peer);
      line.end(shoot(draw, introductionFrames(introduction(target), said)).bytes);
      record(`peer ${await line.verdict(null)}`);
    }
  },

  async peers({ target, key, draw, next, record }: Gunner): Promise<void> {
    // The frames claim to come from member 2, which is not this peer's id.
    const frames = peerFrames(2, 1);
    while (next()) {
      const line = new Line(target.peer);
      await introduce(line, introduction(target), key);
      line.end(shoot(draw, frames).bytes);
      record(`proven peer ${await line.verdict(null)}`);
    }
  },
} satisfies Record<string, (gunner: Gunner) => Promise<void>>;

export type Station = keyof typeof STATIONS;

// --- clients

const HELLO = { type: 'hello', version: WIRE_VERSION, client: 'fire' } as const;
const ASKED = { type: 'Query', mode: 'stale', query: ['get', NAMESPACE, 'nothing'] } as const;
/** Greater than every id in the mutated frames. */
let lastRequest = 1_000_000;

async function welcomed({ client, clusterId, token }: Target): Promise<Line> {
  const line = new Line(client);
  line.send(encodeClient({ ...HELLO, clusterId, token }));
  const frame = await line.next();
  if (frame?.kind !== FRAME_KIND.welcome) throw new Error('a valid client was refused');
  return line;
}

/** Sends a shot and then a valid request, whose reply shows that the shot was processed. */
function fireAt(line: Line, { bytes, endsStream }: Shot): Promise<string> {
  if (endsStream) {
    line.end(bytes);
    return line.verdict(null);
  }
  const requestId = ++lastRequest;
  line.send(bytes, encodeClient({ type: 'request', requestId, request: ASKED }));
  return line.verdict(requestId);
}

// --- members

function keyOf({ secret, clusterId }: Target): Uint8Array {
  return scryptSync(secret, clusterId, 32, { N: 16_384, r: 8, p: 1 });
}

/** Introduces a new, unknown member each time. */
function introduction({ clusterId }: Target): Handshake {
  return {
    version: PEER_VERSION,
    clusterId,
    id: 1_000_000 + randomBytes(4).readUInt32BE(),
    incarnation: randomBytes(16).toString('hex'),
    address: '127.0.0.1:1',
    authentication: 'secret',
    nonce: new Uint8Array(randomBytes(NONCE_BYTES)),
  };
}

/** Performs the handshake as a member would. Returns the frames that were sent. */
async function introduce(line: Line, own: Handshake, key: Uint8Array) {
  const first = encodeHandshake(own);
  line.send(first);
  const answer = await line.next();
  if (answer?.kind !== FRAME_KIND.handshake) throw new Error('a valid handshake was refused');
  const input = proofInput('dialler', first.subarray(HEADER_BYTES), answer.payload);
  const proof = encodeProof(new Uint8Array(createHmac('sha256', key).update(input).digest()));
  line.send(proof);
  if ((await line.next())?.kind !== FRAME_KIND.proof) throw new Error('a valid proof was refused');
  return [first, proof];
}

async function recordHandshake(target: Target, key: Uint8Array): Promise<Uint8Array[]> {
  const line = new Line(target.peer);
  const said = await introduce(line, introduction(target), key);
  await line.hangUp();
  return said;
}

// --- connections

class Line {
  readonly #socket: Socket;
  readonly #decoder = new FrameDecoder();
  readonly #frames: Frame[] = [];
  #wake: () => void = () => {};
  isClosed = false;

  constructor(address: string) {
    const [host, port] = address.split(':');
    this.#socket = connect({ host: host!, port: Number(port), noDelay: true });
    this.#socket.on('data', (chunk: Uint8Array) => {
      this.#frames.push(...this.#decoder.push(chunk).frames);
      this.#wake();
    });
    // The member may close while we still write. That is its verdict.
    this.#socket.on('error', () => {});
    this.#socket.on('close', () => {
      this.isClosed = true;
      this.#wake();
    });
  }

  send(...frames: Uint8Array[]): void {
    this.#socket.write(frames.length === 1 ? frames[0]! : Buffer.concat(frames));
  }

  end(bytes: Uint8Array): void {
    this.#socket.end(bytes);
  }

  async hangUp(): Promise<void> {
    this.#socket.resetAndDestroy();
    while (!this.isClosed) await this.#change();
  }

  /** Returns the next frame, or null if the connection ended. */
  async next(): Promise<Frame | null> {
    while (this.#frames.length === 0 && !this.isClosed) await this.#change();
    return this.#frames.shift() ?? null;
  }

  /** Returns the member's answer to the only pending request. */
  async answer(): Promise<string> {
    const frame = await this.next();
    return frame === null ? 'closed' : verdictOf(frame, null)!;
  }

  /**
   * Returns the member's first response, once the connection has ended or the request `sentinel`
   * was answered.
   */
  async verdict(sentinel: number | null): Promise<string> {
    let verdict: string | null = null;
    for (;;) {
      const frame = await this.next();
      if (frame === null) return verdict ?? 'closed';
      const said = verdictOf(frame, sentinel);
      if (said === null) return verdict ?? 'nothing to say yet';
      // The frame after a handshake is more informative.
      if (verdict === null || verdict === 'handshake') verdict = said;
    }
  }

  #change(): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(
        () => reject(new Error(`no verdict within ${SILENCE_MS} ms`)),
        SILENCE_MS,
      );
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}

/** Returns the verdict that a frame stands for, or null for the reply to the sentinel. */
function verdictOf(frame: Frame, sentinel: number | null): string | null {
  if (frame.kind === FRAME_KIND.handshake) return 'handshake';
  if (frame.kind === FRAME_KIND.refusal) {
    const read = readRefusalFrame(frame);
    return read.ok ? `refusal ${read.message.code}` : 'unreadable';
  }
  const read = readClientFrame(frame);
  if (!read.ok) return 'unreadable';
  const { message } = read;
  if (message.type === 'goodbye') return `goodbye ${message.code}`;
  if (message.type !== 'reply') return message.type;
  if (message.requestId === sentinel) return null;
  const { reply } = message;
  return `reply ${reply.type === 'Refused' ? reply.code : reply.type}`;
}
