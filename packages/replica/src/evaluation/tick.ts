/** An entry without commands brings the time up to date, and with tables does what is due. */
import { crc32c } from '../../../codec/src/index.ts';
import { encodeEnvelope, TICK } from '../contract/envelope.ts';
import type { Member } from '../member.ts';

/** Returns the id of the proposal. */
export function proposeTick(member: Member, at: number): number {
  const id = member.nextId();
  const data = encodeEnvelope(TICK, member.state.time.stamp(at), 0, 0, 0, null)!;
  member.put({ type: 'Propose', at, proposals: [{ id, data, checksum: crc32c(data) }] });
  return id;
}
