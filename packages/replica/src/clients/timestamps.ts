/**
 * Keeps the timestamps of commands in step with the leader. The leader stamps each command when it
 * appends it, also those that followers forward: a follower's estimate may be behind, and a ttl
 * would then end early.
 */
import { crc32c } from '../../../codec/src/index.ts';
import type { Entry, Persist, Propose, Receive } from '../../../core/src/index.ts';
import { restamp, timestampOf } from '../contract/envelope.ts';
import type { Member } from '../member.ts';

/** Restamps a forwarded command with this member's time. A damaged command is left unchanged. */
export function restampForwarded({ state }: Member, input: Receive): Receive {
  const { rpc, at } = input;
  if (rpc.type !== 'ForwardProposal' || crc32c(rpc.data) !== rpc.checksum) return input;
  const data = restamp(rpc.data, state.time.stamp(at));
  const { type, from, to, term, id, hops } = rpc;
  return {
    type: 'Receive',
    at,
    rpc: { type, from, to, term, id, data, checksum: crc32c(data), hops },
  };
}

/** Restamps this member's own proposals, which have waited until now. */
export function restampOwn({ state, now }: Member, input: Propose): Propose {
  const proposals = input.proposals.map((proposal) => {
    const data = restamp(proposal.data, state.time.stamp(now));
    return { ...proposal, data, checksum: crc32c(data) };
  });
  return { type: 'Propose', at: now, proposals };
}

/** Follows the leader's time when the log has taken entries or a snapshot from the leader. */
export function followLeadersTime({ state }: Member, write: Persist, at: number): void {
  const last = write.entries.findLast(isCommand);
  if (last !== undefined) state.time.follow(timestampOf(last.data), at);
  else if (write.snapshot !== null) state.time.follow(0, at);
}

const isCommand = ({ kind }: Entry): boolean => kind === 'command';
