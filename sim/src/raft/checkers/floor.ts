/** S23.floor: a leader of this version takes no command below feature level 6. */
import type { Effects } from '../../../../packages/core/src/index.ts';
import { BATCH, COMMAND } from '../../../../packages/replica/src/index.ts';
import { readEnvelope } from '../../plan/envelope.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';

/** The manual's number, so that a wrong constant of the product cannot excuse a command. */
const PROMISED_LEVEL = 6;

export function checkFloor(member: SimMember, { persist }: Effects): void {
  const { level, raft } = member.replica!;
  if (level >= PROMISED_LEVEL || member.level < PROMISED_LEVEL || raft.role !== 'leader') return;
  for (const entry of persist?.entries ?? []) {
    if (entry.kind !== 'command' || entry.term !== raft.currentTerm) continue;
    const { kind } = readEnvelope(entry);
    if (kind !== COMMAND && kind !== BATCH) continue;
    throw violated(
      'S23.floor',
      msg`${member} appends a command at index ${ref.index(entry.index)}, although the cluster is at feature level ${level}`,
    );
  }
}
