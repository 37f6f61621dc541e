/**
 * A ring buffer of the last messages that entered the core, for diagnosing why a member stopped. It
 * has a fixed size and holds no references to entries, so recording is cheap.
 */
import type { Effects, Message, PeerMessage } from '../../../core/src/index.ts';

const CAPACITY = 1024;
const FIELDS = 8;
/** How many items of each list in the fatal input are reported. */
const MAX_ITEMS = 16;

export class FlightRecorder {
  readonly #types: string[] = new Array<string>(CAPACITY).fill('');
  /**
   * Per message: time, sender, term, three fields that depend on its type, number of messages sent,
   * seq of the write that it caused.
   */
  readonly #numbers = new Float64Array(CAPACITY * FIELDS);
  #count = 0;
  #fatal: Message | null = null;

  /** `effects` is null if the core has thrown. */
  note(message: Message, effects: Effects | null): void {
    if (effects === null) this.#fatal = message;
    const slot = this.#count % CAPACITY;
    this.#count += 1;

    const n = this.#numbers;
    const base = slot * FIELDS;
    n[base] = message.at;
    n[base + 6] = effects === null ? -1 : effects.messages.length;
    n[base + 7] = effects?.persist?.seq ?? 0;

    if (message.type === 'Receive') {
      const { rpc } = message;
      this.#types[slot] = rpc.type;
      n[base + 1] = rpc.from;
      n[base + 2] = rpc.term;
      this.#notePeer(base + 3, rpc);
      return;
    }

    this.#types[slot] = message.type;
    n[base + 1] = 0;
    n[base + 2] = 0;
    n[base + 3] = 'seq' in message ? message.seq : 0;
    n[base + 4] = message.type === 'Propose' ? message.proposals.length : 0;
    n[base + 5] = message.type === 'Applied' ? message.index : 0;
  }

  /** Formats the recorded messages, oldest first. */
  lines(): string[] {
    const lines: string[] = [];
    const kept = Math.min(this.#count, CAPACITY);
    for (let i = this.#count - kept; i < this.#count; i += 1) lines.push(this.#line(i % CAPACITY));
    return lines;
  }

  /**
   * Returns the input at which the core has thrown, or null. Users are asked to send the report, so
   * their commands appear only by size.
   */
  fatalInput(): unknown {
    return summarize(this.#fatal);
  }

  #notePeer(at: number, rpc: PeerMessage): void {
    const n = this.#numbers;
    n[at] = 0;
    n[at + 1] = 0;
    n[at + 2] = 0;

    if (rpc.type === 'AppendEntries') {
      n[at] = rpc.prevLogIndex;
      n[at + 1] = rpc.entries.length;
      n[at + 2] = rpc.leaderCommit;
    } else if (rpc.type === 'AppendEntriesReply') {
      n[at] = rpc.success ? rpc.matchIndex : rpc.rejectedIndex;
      n[at + 1] = rpc.success ? 1 : 0;
      n[at + 2] = rpc.lastIndex;
    } else if (rpc.type === 'RequestVote' || rpc.type === 'PreVote') {
      n[at] = rpc.lastLogIndex;
      n[at + 1] = rpc.lastLogTerm;
    } else if ('voteGranted' in rpc) {
      n[at + 1] = rpc.voteGranted ? 1 : 0;
    } else if ('offset' in rpc) {
      n[at] = rpc.offset;
    } else if (rpc.type === 'Receipt') {
      n[at] = rpc.rate;
    }
  }

  #line(slot: number): string {
    const [at, from, term, x, y, z, sent, seq] = this.#numbers.subarray(
      slot * FIELDS,
      (slot + 1) * FIELDS,
    );
    const type = this.#types[slot]!;
    const effects = sent === -1 ? '-> threw' : `-> messages=${sent} persist=${seq}`;
    if (from === 0) return `${at} ${type} seq=${x} proposals=${y} applied=${z} ${effects}`;

    const details: Readonly<Record<string, string>> = {
      AppendEntries: `prev=${x} entries=${y} commit=${z}`,
      AppendEntriesReply: `${y === 1 ? 'match' : 'rejected'}=${x} last=${z}`,
      Receipt: `rate=${x}`,
      RequestVote: `last=${x}@${y}`,
      PreVote: `last=${x}@${y}`,
      RequestVoteReply: y === 1 ? 'granted' : 'refused',
      PreVoteReply: y === 1 ? 'granted' : 'refused',
    };
    return `${at} n${from} ${type} term=${term} ${details[type] ?? `offset=${x}`} ${effects}`;
  }
}

function summarize(value: unknown): unknown {
  if (value instanceof Uint8Array) return `${value.length} bytes`;
  if (Array.isArray(value)) {
    const more = value.length > MAX_ITEMS ? [`${value.length - MAX_ITEMS} more`] : [];
    return [...value.slice(0, MAX_ITEMS).map(summarize), ...more];
  }
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, summarize(one)]));
}
