/** Turns commands and requests for sessions into proposals, unless a limit forbids them. */
import { crc32c } from '../../../codec/src/index.ts';
import type { MemberId, Proposal } from '../../../core/src/index.ts';
import { type CommandRequest, encodeRequest } from '../contract/envelope.ts';
import { type AskedRequest, type ClientReply, refusalMessage } from '../contract/request.ts';
import type { Member } from '../member.ts';
import type { KnownPeers } from '../membership/known-peers.ts';
import type { Proposals } from './proposals.ts';
import { refusal } from './reply.ts';
import { SPARE_BYTES, type StateLimits } from './state-limits.ts';

export class Commands {
  readonly #member: Member;
  readonly #proposals: Proposals;
  readonly #stateLimits: StateLimits;
  readonly #peers: KnownPeers;
  /** Maps the id of a forwarded proposal to the voter whose limit may make the leader refuse it. */
  readonly #beyondLimitOf = new Map<number, MemberId>();

  constructor(member: Member, proposals: Proposals, stateLimits: StateLimits, peers: KnownPeers) {
    this.#member = member;
    this.#proposals = proposals;
    this.#stateLimits = stateLimits;
    this.#peers = peers;
  }

  /** Adds the request to `proposals` and returns null, or returns its refusal. */
  propose(
    at: number,
    requestId: number,
    request: CommandRequest,
    proposals: Proposal[],
  ): ClientReply | null {
    const { state, config, isLeader } = this.#member;
    const validations = state.definition && this.#validate(request);
    const data = encodeRequest(request, state.time.stamp(at), validations);
    if (data === null) return refusal(this.#member, 'BAD_REQUEST');
    if (data.length > config.maxEntryBytes) return this.#tooLarge(data.length);

    const limits = this.#stateLimits;
    const full = limits.fullMember;
    if (full !== 0 && limits.mayGrow(commandsOf(request))) return this.#atLimit(full);

    const needed = state.neededBytesOf(commandsOf(request), SPARE_BYTES);
    if (needed === null) return refusal(this.#member, 'OVERLOADED');
    if (!limits.hasRoomFor(needed)) return this.#needsTooMuch(needed);

    const id = this.#member.nextId();
    this.#proposals.open(id, requestId, config.forwardProposals && !isLeader ? state.index : -1);
    const client = request.type === 'OpenSession' ? 0 : request.sessionId;
    proposals.push({ id, data, checksum: crc32c(data), client });
    const voter = isLeader ? 0 : limits.fullVoter();
    if (voter !== 0 && limits.mayGrow(commandsOf(request))) this.#beyondLimitOf.set(id, voter);
    return null;
  }

  /**
   * Called when the outcome of proposal `id` is known. Returns a more specific refusal to send to
   * the client in place of `reply`, or null if there is none.
   */
  onDecided(id: number, reply: ClientReply | undefined): ClientReply | null {
    const full = this.#beyondLimitOf.get(id);
    this.#beyondLimitOf.delete(id);
    // The peer protocol has no STATE_LIMIT, so the leader sends LOG_LIMIT instead.
    const isLimit = reply?.type === 'Refused' && reply.code === 'LOG_LIMIT';
    return full !== undefined && isLimit ? this.#atLimit(full) : null;
  }

  /** Returns undefined if the request has no commands. */
  #validate(request: CommandRequest): readonly unknown[] | undefined {
    const { state } = this.#member;
    const commands = commandsOf(request);
    if (commands.length === 0) return undefined;
    const whoLacks = (name: string): string | null => this.#peers.whoLacks(name);
    return commands.map((command) => state.calls.validate(command, whoLacks));
  }

  #atLimit(full: MemberId): ClientReply {
    const { id, raft } = this.#member;
    if (full === id) return refusal(this.#member, 'STATE_LIMIT');
    const reason = `Member ${full} is at its limit. ${refusalMessage('STATE_LIMIT')}`;
    return { type: 'Refused', code: 'STATE_LIMIT', leader: raft.leader, reason };
  }

  #needsTooMuch(bytes: number): ClientReply {
    const [needed, free] = [bytes, this.#stateLimits.room].map((one) => Math.ceil(one / (1 << 20)));
    const reason = `The steps of this request may need up to ${needed} MiB of memory, and the state has room for ${free} MiB. Send fewer steps at a time.`;
    return { type: 'Refused', code: 'STATE_LIMIT', leader: this.#member.raft.leader, reason };
  }

  #tooLarge(bytes: number): ClientReply {
    const { maxEntryBytes } = this.#member.config;
    const reason =
      `The command has ${bytes} bytes, but the limit is ${maxEntryBytes}. Split the value over several keys, or keep it ` +
      'elsewhere and store where it is.';
    return { type: 'Refused', code: 'ENTRY_TOO_LARGE', leader: this.#member.raft.leader, reason };
  }
}

export function isMalformedCommand(request: AskedRequest['request']): boolean {
  const isCommand = ['Command', 'Batch', 'OpenSession', 'CloseSession'].includes(request.type);
  return isCommand && encodeRequest(request as CommandRequest, 0) === null;
}

export function commandsOf(request: CommandRequest): readonly unknown[] {
  if (request.type === 'Command') return [request.command];
  return request.type === 'Batch' && Array.isArray(request.commands) ? request.commands : [];
}
