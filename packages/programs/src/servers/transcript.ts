/**
 * The requests and replies of a run. Saved in a run folder, they replace the server. Sent to the
 * server again, they show whether it is deterministic.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import { hash64 } from '../../../codec/src/index.ts';
import { type Frame, frame, framesOf, ServerError, type ServerLink } from './frames.ts';

interface Exchange {
  readonly request: Buffer;
  readonly reply: Buffer;
}

const checksumOf = (request: Buffer): number => hash64(request).lo >>> 0;

export class Transcript implements ServerLink {
  readonly #link: ServerLink;
  readonly #exchanges: Exchange[] = [];

  constructor(link: ServerLink) {
    this.#link = link;
  }

  exchange(request: Buffer): Buffer {
    const reply = this.#link.exchange(request);
    this.#exchanges.push({ request, reply });
    return reply;
  }

  /** Each reply, as a frame whose id is the checksum of its request. */
  replies(): Buffer {
    const frames = this.#exchanges.map((one) => frame('run', checksumOf(one.request), one.reply));
    return Buffer.concat(frames);
  }

  /** Sends all requests again. Describes the first byte that differs, or returns null. */
  repeat(onStep: () => void): string | null {
    const offsets = new Map<string, number>();
    for (const { request, reply } of this.#exchanges) {
      onStep();
      const again = this.#link.exchange(request);
      if (!again.equals(reply)) return differenceOf(framesOf(reply), framesOf(again), offsets);
      for (const one of framesOf(reply)) advance(offsets, one);
    }
    return null;
  }
}

function streamOf({ type, id }: Frame): string {
  if (type === 'data') return `what it sent on its connection ${id}`;
  return type === 'output' ? 'its log' : `its event "${type}"`;
}

function advance(offsets: Map<string, number>, one: Frame): void {
  if (one.type !== 'data' && one.type !== 'output') return;
  offsets.set(streamOf(one), (offsets.get(streamOf(one)) ?? 0) + one.bytes.length);
}

function differenceOf(
  first: readonly Frame[],
  second: readonly Frame[],
  offsets: Map<string, number>,
): string {
  for (let index = 0; ; index += 1) {
    const [one, other] = [first[index], second[index]];
    if (
      one === undefined ||
      other === undefined ||
      one.type !== other.type ||
      one.id !== other.id
    ) {
      const [was, is] = [one, other].map((next) => (next ? streamOf(next) : 'nothing'));
      return `the server's next output was ${was} the first time, and ${is} the second time`;
    }
    if (one.bytes.equals(other.bytes)) {
      advance(offsets, one);
      continue;
    }

    let at = 0;
    while (one.bytes[at] === other.bytes[at]) at += 1;
    const position = (offsets.get(streamOf(one)) ?? 0) + at;
    return `byte ${position} of ${streamOf(one)} was ${around(one.bytes, at)}, and the second time ${around(other.bytes, at)}`;
  }
}

/** A byte with its neighbors: `0x37 in "rss:17 "`. */
function around(bytes: Buffer, at: number): string {
  const text = bytes.toString('latin1', Math.max(0, at - 24), at + 8).replaceAll(/[^ -~]/g, '.');
  const value = bytes[at];
  return `${value === undefined ? 'missing' : `0x${value.toString(16).padStart(2, '0')}`} in "${text}"`;
}

/** Answers with recorded replies, as long as the requests are the recorded ones. */
class Playback implements ServerLink {
  readonly #machine: string;
  readonly #replies: readonly Frame[];
  #position = 0;

  constructor(machine: string, replies: Buffer) {
    this.#machine = machine;
    this.#replies = framesOf(replies);
  }

  exchange(request: Buffer): Buffer {
    const next = this.#replies[this.#position];
    this.#position += 1;
    if (next?.id === checksumOf(request)) return next.bytes;
    throw new ServerError(
      `request ${this.#position} to ${this.#machine} differs from the recorded request, so the recorded replies cannot be replayed. Install the server, and run the scenario again: npx seedraft run SCENARIO --seed SEED`,
    );
  }
}

/** The file for a run folder: for each machine a frame with its name, and one with its replies. */
export function saveReplies(transcripts: ReadonlyMap<string, Transcript>): Uint8Array {
  const frames = [...transcripts].flatMap(([machine, transcript]) => [
    frame('start', 0, Buffer.from(machine)),
    frame('data', 0, transcript.replies()),
  ]);
  return gzipSync(Buffer.concat(frames));
}

export function playReplies(saved: Uint8Array): ReadonlyMap<string, ServerLink> {
  const frames = framesOf(gunzipSync(saved));
  const links = new Map<string, ServerLink>();
  for (let index = 0; index < frames.length; index += 2) {
    const machine = String(frames[index]!.bytes);
    links.set(machine, new Playback(machine, frames[index + 1]!.bytes));
  }
  return links;
}
